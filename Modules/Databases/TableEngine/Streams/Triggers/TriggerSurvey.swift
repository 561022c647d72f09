import Causality
import RowGroups
import StateMachines
import TableItems

/// How far a trigger is behind its table.
package struct TriggerStanding: Equatable, Sendable {
    package let table: String
    package let name: String
    /// Whether a copy has a lease that has not run out.
    package let isRunning: Bool
    /// Whether changes of the table still get records.
    package let hasStream: Bool
    package fileprivate(set) var recordsBehind: Int = 0
    /// The age of the oldest of those records.
    package fileprivate(set) var lag: Duration = .zero
    /// It includes the gaps that the trigger has yet to pass.
    package fileprivate(set) var gaps: UInt64
    /// Whether records are gone that the trigger has neither delivered nor reported.
    package fileprivate(set) var hasMissedRecords: Bool = false
}

/// Measures the triggers whose checkpoints are in a group. A visit does not wait for it.
final class TriggerSurvey {
    private static let pause: Duration = .seconds(9)

    /// Never iterated.
    private var nextRounds: [TableGroup: Instant] = [:]

    /// Reports the triggers of a group if that is due. If a step fails, there is no report.
    func begin(in group: TableGroup, through calls: Calls) {
        guard nextRounds[group, default: .zero] <= calls.now else { return }
        nextRounds[group] = .distantFuture
        let end: Completion<[TriggerStanding]> = { [self] result in
            nextRounds[group] = calls.now.advanced(by: Self.pause)
            if case .success(let all) = result { calls.effects.append(.reportTriggers(all, group: group)) }
        }
        calls.send(ListTriggers(table: nil), to: group) { result in
            guard let entries = result.value(else: end) else { return }
            gatherAll(entries.map(\.table).distinct) { table, next in
                Self.measure(entries.filter { $0.table == table }, of: table, through: calls, then: next)
            } then: {
                end($0.map { Array($0.joined()) })
            }
        }
    }

    private static func measure(
        _ entries: [ListTriggers.Entry], of table: String, through calls: Calls,
        then next: @escaping Completion<[TriggerStanding]>
    ) {
        let triggers = entries.compactMap { entry in entry.trigger.map { (stored: entry.checkpoint, trigger: $0) } }
        calls.send(FindStreams(keys: StreamName.keys(of: table)), to: .catalogue) { result in
            guard let all = result.value(else: next) else { return }
            let streams = all.filter { stream in triggers.contains { $0.trigger.position.stream <= stream.name.label } }
            gatherAll(streams) { (stream, next: @escaping Completion<[MeasureBacklogs.Backlog]>) in
                let positions = triggers.map { $0.trigger.position.record(in: stream.name.label) }
                calls.send(MeasureBacklogs(stream: stream.id, positions: positions), to: stream.home, then: next)
            } then: { result in
                guard let backlogs = result.value(else: next) else { return }
                let standings = triggers.enumerated().map { place, own in
                    var standing = TriggerStanding(
                        table: table, name: own.stored.name,
                        isRunning: own.trigger.holder != nil && !own.stored.hasLapsed,
                        hasStream: all.contains(where: \.isOpen), gaps: own.trigger.gaps)
                    for (stream, found) in zip(streams, backlogs) where place < found.count {
                        standing.add(found[place], in: stream.name.label, from: own.trigger.position)
                    }
                    // Nobody knows any more what followed its position. A running trigger reports that itself.
                    if !standing.isRunning, !all.contains(where: { $0.name.label == own.trigger.position.stream }) {
                        standing.hasMissedRecords = true
                    }
                    return standing
                }
                next(.success(standings))
            }
        }
    }
}

extension TriggerStanding {
    fileprivate mutating func add(_ backlog: MeasureBacklogs.Backlog, in stream: UInt64, from start: TriggerPosition) {
        guard stream >= start.stream else { return }
        recordsBehind += backlog.recordCount
        lag = max(lag, .milliseconds(backlog.age))
        gaps &+= (stream > start.stream ? 1 : 0) + (backlog.isTrimmed ? 1 : 0)
        if backlog.isTrimmed { hasMissedRecords = true }
    }
}

/// Measures what follows some positions of a log.
struct MeasureBacklogs: Step {
    struct Backlog {
        let recordCount: Int
        /// That of the oldest record, in milliseconds.
        let age: UInt64
        let isTrimmed: Bool
    }

    static let kind: StepKind = .measureBacklogs
    static let isRead: Bool = true

    let stream: UInt64
    let positions: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> [Backlog] {
        let (log, now) = (try StreamLog.of(stream, in: context), context.certainTime)
        return try positions.map { position throws(GroupFailure) in
            let start = min(max(position, log.extent.start), log.extent.end)
            let first = try log.firstRecord(after: start, in: context)
            return Backlog(
                recordCount: try context.rows.count(in: log.records(after: start)),
                age: now - min(first?.time ?? now, now), isTrimmed: position < log.extent.start)
        }
    }
}

extension MeasureBacklogs {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), positions: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, positions) }
}

extension MeasureBacklogs.Backlog: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(recordCount: buffer.unpack(), age: buffer.unpack(), isTrimmed: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(recordCount, age, isTrimmed) }
}
