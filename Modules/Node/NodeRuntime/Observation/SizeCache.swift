import ClusterMessages
import NIOCore
import NodeGate
import NodeMetrics
import RedisCommands
import RowGroups
import StateMachines
import Synchronization
import TableEngine

/// The sizes of the atomic databases and of some tables and their streams. They are measured only when somebody asks,
/// in one round at a time. Thread-safe.
final class SizeCache: Sendable {
    private struct State: Sendable {
        var databases: [Int: DataUsage] = [:]
        var tables: [String: DataUsage] = [:]
        var streams: [DataUsage] = []
        /// When the next round may begin; `nil` while one runs.
        var nextRound: NIODeadline? = .distantPast
    }

    /// How long the request that begins a round waits for it.
    static let patience: TimeAmount = .milliseconds(250)
    /// The pause after a round. It grows with each table, which takes a read of every shard.
    static let pause: TimeAmount = .seconds(5)
    static let pausePerTable: TimeAmount = .seconds(3)
    /// For how long after that pause the sizes may stand in for those of the next round.
    static let lifetime: TimeAmount = .minutes(5)

    private let groups: any GroupService
    private let tables: any TableService
    private let meters: UsageMeters
    private let eventLoop: any EventLoop
    private let state: Mutex<State> = Mutex(State())

    /// Creates an empty cache. It measures the busiest tables of `meters`, and closes the meters of deleted ones.
    init(groups: any GroupService, tables: any TableService, meters: UsageMeters, on eventLoop: any EventLoop) {
        self.groups = groups
        self.tables = tables
        self.meters = meters
        self.eventLoop = eventLoop
    }

    /// The databases that have keys, and the chosen tables. The streams of a table follow in an entry of their own.
    var current: [DataUsage] {
        let known = state.withLock { $0 }
        return DataUsage.merging(Array(known.databases.values) + known.tables.values) + known.streams
    }

    /// Begins a round if one is due, and calls `completion` when that or the ``patience`` ends; otherwise at once.
    func refresh(preferring names: [String] = [], completion: @escaping @Sendable () -> Void = {}) {
        let now = eventLoop.now
        let isDue = state.withLock { state -> Bool in
            guard let due = state.nextRound, due <= now else { return false }
            if due + Self.lifetime < now { state = State() }
            state.nextRound = nil
            return true
        }
        guard isDue else { return completion() }
        let timer: Scheduled<Void> = eventLoop.scheduleTask(in: Self.patience) {}
        timer.futureResult.whenComplete { _ in completion() }
        let round = CountdownLatch(DatabaseStep.databases.count + 1) {
            let earliest = self.eventLoop.now + Self.pause
            self.state.withLock { $0.nextRound = earliest + Self.pausePerTable * $0.tables.count }
            timer.cancel()
        }
        for number in DatabaseStep.databases { measure(database: number, in: round) }
        chooseTables(preferring: names + meters.busiestNames, in: round)
    }

    private func measure(database number: Int, in round: CountdownLatch) {
        let request = GroupRequest(program: CopyRequest(.survey, in: number).encoded, isRead: true)
        _ = groups.perform(request, on: DatabaseStep.groups[number]) { outcome in
            var size: DataUsage?
            if case .done(let output) = outcome, let survey = try? CopyAnswer(decoding: output), survey.keyCount > 0 {
                size = DataUsage(.database, name: String(number))
                size?.items = survey.keyCount
                size?.bytes = survey.surveyedByteCount
            }
            self.state.withLock { state in
                // A database that cannot be read still exists.
                let isKnown = outcome.failure != nil && state.databases[number] != nil
                state.databases[number] = isKnown ? DataUsage(.database, name: String(number)) : size
            }
            round.countDown()
        }
    }

    private func chooseTables(preferring busiest: [String], in round: CountdownLatch) {
        tables.perform(.list, on: eventLoop) { outcome in
            guard case .success(.names(let names)) = outcome else {
                self.state.withLock { state in
                    state.tables = state.tables.mapValues { DataUsage(.table, name: $0.name) }
                    state.streams = []
                }
                return round.countDown()
            }
            var rest = Set(names)
            for name in busiest where !rest.contains(name) { self.meters.close(name) }
            let chosen = Array((busiest + names).filter { rest.remove($0) != nil }.prefix(DataUsage.tableLimit))
            self.state.withLock { state in
                let earlier = exchange(&state.tables, with: [:])
                for name in chosen { state.tables[name] = earlier[name] ?? DataUsage(.table, name: name) }
            }
            let parts = CountdownLatch(2) { round.countDown() }
            self.measure(tables: chosen[...], in: parts)
            self.measureStreams(of: chosen, among: Set(names), in: parts)
        }
    }

    /// Keeps those of the chosen tables, and of as many others with the fullest outboxes, so that a backlog shows.
    private func measureStreams(of chosen: [String], among existing: Set<String>, in round: CountdownLatch) {
        tables.perform(.stream(.measure(table: nil)), on: eventLoop) { outcome in
            var all: [DataUsage] = []
            if case .success(.stream(.sizes(let sizes))) = outcome {
                all = Dictionary(grouping: sizes, by: \.stream.name.table).map { name, own in
                    DataUsage(ofStreams: own, table: name, isListed: existing.contains(name))
                }
            }
            all.removeAll { $0.deleted == true && $0.streamBytes == 0 && $0.outboxBytes == 0 }
            all.sort { $0.urgency > $1.urgency }
            let others = all.filter { !chosen.contains($0.name) }.prefix(DataUsage.tableLimit)
            let kept: [DataUsage] = all.filter { chosen.contains($0.name) } + others
            self.state.withLock { $0.streams = kept }
            round.countDown()
        }
    }

    /// Measures one table after the other, and gives up at the first failure, because all have the same shards.
    private func measure(tables names: ArraySlice<String>, in round: CountdownLatch) {
        guard let name = names.first else { return round.countDown() }
        tables.perform(.describe(name, withSizes: true), on: eventLoop) { outcome in
            guard case .success(.table(let table, let sizes)) = outcome, let size = sizes?.first else {
                self.state.withLock { state in
                    for name in names { state.tables[name] = DataUsage(.table, name: name) }
                }
                return round.countDown()
            }
            self.state.withLock { state in
                state.tables[name]?.items = size.itemCount
                state.tables[name]?.bytes = size.byteCount
                state.tables[name]?.shards = table.shardCount
            }
            self.measure(tables: names.dropFirst(), in: round)
        }
    }
}

extension DataUsage {
    fileprivate init(ofStreams sizes: [StreamSize], table: String, isListed: Bool) {
        func sum(_ part: (StreamSize) -> Int?) -> Int? {
            let known = sizes.compactMap(part)
            return known.count == sizes.count ? known.reduce(0, &+) : nil
        }
        self.init(.table, name: table)
        streamRecords = sum { $0.log?.recordCount }
        streamBytes = sum { $0.log.map { Int(clamping: $0.byteCount) } }
        outboxBytes = sum { $0.outboxBytes.map { Int(clamping: $0) } }
        // A table with an enabled stream was created after the listing.
        if !isListed, sizes.allSatisfy({ $0.stream.phase != .enabled }) { deleted = true }
    }

    fileprivate var urgency: (Int, Int, String) { (outboxBytes ?? 0, streamBytes ?? 0, name) }
}
