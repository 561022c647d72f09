import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// How much room the store of a node has.
package enum StoreRoom: Sendable {
    case ample
    /// It will soon refuse writes.
    case low
    case exhausted
}

/// Drops the oldest records of the logs that a node stores, if that node is short of room.
///
/// The node that lacks room does this, because a log's runner learns of a full owner only when it appends.
final class StreamRelief {
    private struct Log {
        let group: TableGroup
        let log: StreamLog
        /// The position up to which all triggers have had the records; 0 without triggers.
        var delivered: UInt64 = 0
    }

    /// The time in which compaction frees what was dropped, before undelivered records follow.
    private static let patience: Duration = .seconds(15)
    private static let pause: Duration = .seconds(3)

    private let calls: Calls
    private var nextRound: Instant = .zero
    /// Since when the store has been full, and no large log has dropped records.
    private var waitingSince: Instant?

    init(_ calls: Calls) { self.calls = calls }

    func note(_ room: StoreRoom, storing groups: [TableGroup]) {
        waitingSince = room == .exhausted ? waitingSince ?? calls.now : nil
        guard room != .ample, nextRound <= calls.now,
            !PlantedBug.recordsFillDisk.isPlanted
        else { return }
        nextRound = .distantFuture
        findLogs(in: groups) { [self] logs in
            let trims = choose(among: logs)
            gather(trims) { trim, next in
                calls.send(trim.step, to: trim.group, then: next)
            } then: { (_: [Result<Done, Setback>]) in
                self.nextRound = self.calls.now.advanced(by: Self.pause)
            }
        }
    }

    /// Each round drops at most half of a log, because readers other than triggers may still want it.
    private func choose(among logs: [Log]) -> [(step: TrimLog, group: TableGroup)] {
        func trims(of logs: [Log], through bound: (Log) -> UInt64) -> [(step: TrimLog, group: TableGroup)] {
            logs.compactMap { own in
                let extent = own.log.extent
                let rest = max(extent.byteCount / 2, calls.limits.keptRecordBytes)
                let position = min(bound(own), extent.end - rest)
                // Less is not worth holding up the undelivered records.
                guard position > extent.start + extent.byteCount / 8 else { return nil }
                return (TrimLog(stream: own.log.stream, position: position), own.group)
            }
        }
        let largest = logs.map(\.log.extent.byteCount).max() ?? 0
        let large = logs.filter { $0.log.extent.byteCount > largest / 2 }
        let bound: (Log) -> UInt64 = { PlantedBug.reliefIgnoresTriggers.isPlanted ? .max : $0.delivered }
        // What a small log gives up must not keep a large one from giving way.
        if !trims(of: large, through: bound).isEmpty { waitingSince = nil }
        guard let since = waitingSince, since.duration(to: calls.now) >= Self.patience else {
            return trims(of: logs, through: bound)
        }
        waitingSince = nil
        return trims(of: large) { _ in .max }
    }

    /// Finds the logs that have more than their tails. It leaves out those about which a group does not answer.
    private func findLogs(in groups: [TableGroup], then next: @escaping ([Log]) -> Void) {
        gather(groups) {
            calls.send(ListLogs(), to: $0, then: $1)
        } then: { [self] (results: [Result<[StreamLog], Setback>]) in
            let logs = zip(groups, results)
                .flatMap { group, result in ((try? result.get()) ?? []).map { Log(group: group, log: $0) } }
                .filter { $0.log.extent.byteCount > calls.limits.keptRecordBytes }
            guard !logs.isEmpty else { return next([]) }
            calls.send(FindStreams(keys: StreamName.keys(of: nil)), to: .catalogue) { result in
                guard case .success(let streams) = result else { return next([]) }
                gather(logs) { log, next in
                    self.findTriggers(of: log, named: streams.first { $0.id == log.log.stream }?.name, then: next)
                } then: {
                    next($0.compactMap(\.self))
                }
            }
        }
    }

    private func findTriggers(of log: Log, named name: StreamName?, then next: @escaping (Log?) -> Void) {
        // Nobody can read a stream that the catalogue has forgotten.
        guard let name else { return next(Log(group: log.group, log: log.log, delivered: .max)) }
        calls.send(ListTriggers(table: name.table), to: StreamCheckpoint.group(of: name.table)) { result in
            guard case .success(let entries) = result else { return next(nil) }
            let positions = entries.map { $0.trigger?.position.record(in: name.label) ?? 0 }
            next(Log(group: log.group, log: log.log, delivered: positions.min() ?? 0))
        }
    }
}

/// Drops the records of a log up to a position.
struct TrimLog: Step {
    static let kind: StepKind = .trimLog
    static let isRead: Bool = false

    let stream: UInt64
    let position: UInt64

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        var log = try StreamLog.of(stream, in: context)
        guard position > log.extent.start, position <= log.extent.end else { return Done() }
        try log.trim(through: position, in: context)
        try log.store(in: context)
        return Done()
    }
}

extension TrimLog {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), position: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, position) }
}
