import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The part of a ``Recovery`` for a group of logs. No item depends on those, so no index is built again.
struct LogRecovery {
    let group: TableGroup
    let calls: Calls

    /// Replaces the affected streams first, so that none stays enabled with a closed log, wherever this ends.
    func accept(
        _ loss: Mend.Loss, with consent: RecoveryRequest.Consent, then next: @escaping Completion<RecoveryReport>
    ) {
        findStreams(else: next) { streams in
            let affected = streams.filter { $0.home == group && loss.ranges.overlap(StreamLog.rows(of: $0.id)) }
            let withCheckpoints = streams.map(\.name.table).filter {
                StreamCheckpoint.group(of: $0) == group && loss.ranges.overlap([StreamCheckpoint.keys(of: $0)])
            }
            let tables = (affected.map(\.name.table) + withCheckpoints).distinct
            guard consent.covers(tables) else { return next(.success(RecoveryReport(tables: tables))) }
            replace(affected.filter(\.isOpen).map(\.id)) { result in
                guard result.value(else: next) != nil else { return }
                calls.send(MendLogs(loss: loss, streams: affected.map(\.id)), to: group) { result in
                    guard let newer = result.value(else: next) else { return }
                    replace(newer) { next($0.map { _ in RecoveryReport(tables: tables, isAccepted: true) }) }
                }
            }
        }
    }

    /// Closes the logs that the catalogue does not know, so that they expire. A log is younger than its entry.
    func closeOrphans(then next: @escaping Completion<Done>) {
        calls.send(DropStrayRecords(), to: group) { result in
            guard let logs = result.value(else: next) else { return }
            findStreams(else: next) { streams in
                let used = Set(streams.filter { $0.phase != .disabled }.map(\.id))
                gatherAll(logs.filter { !$0.extent.isClosed && !used.contains($0.stream) }) {
                    calls.send(ChangeLog(stream: $0.stream, change: .close), to: group, then: $1)
                } then: {
                    next($0.map { _ in Done() })
                }
            }
        }
    }

    private func replace(_ streams: [UInt64], then next: @escaping Completion<[Bool]>) {
        gatherAll(streams, each: { calls.send(BreakStream(stream: $0), to: .catalogue, then: $1) }, then: next)
    }

    private func findStreams<Value>(
        else failure: @escaping Completion<Value>, then next: @escaping ([TableStream]) -> Void
    ) {
        calls.send(FindStreams(keys: RowKeys.all(.stream)), to: .catalogue) { result in
            if let streams = result.value(else: failure) { next(streams) }
        }
    }
}

/// Gives up rows of a group of logs. In the same step, the affected streams begin to tell their readers.
/// Returns those among them that were not named, because they have begun since the catalogue was read.
struct MendLogs: Step {
    static let kind: StepKind = .mendLogs
    static let isRead: Bool = false

    let loss: Mend.Loss
    let streams: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> [UInt64] {
        switch loss {
        case .gaps(let gaps):
            try context.rows.giveUp(gaps)
            for stream in streams {
                let key = RowKeys.key(.log, stream)
                // A row that is left within a gap was in a higher page, and so is the latest.
                if var log: StreamLog = try context.value(for: key) {
                    for gap in gaps { log.begin(after: gap) }
                    try store(log, in: context)
                } else if gaps.contains(where: { $0.contains(key) }) {
                    try store(.lost(stream, in: context), in: context)
                }
            }
            return []
        case .earlierState(let draft):
            let logs = try context.rows.skippingLoss { () throws(GroupFailure) in try ListLogs().run(in: context) }
            let others = logs.value.map(\.stream).filter { !streams.contains($0) }
            try context.rows.goBack(toDraft: draft)
            for stream in streams + others { try store(.lost(stream, in: context), in: context) }
            return others
        }
    }

    /// Stores a log without moving rows into pages, of which a later search may find more to be lost.
    private func store(_ log: StreamLog, in context: StepContext) throws(GroupFailure) {
        if !PlantedBug.lostRecordsAreSkipped.isPlanted { try context.rows.setInHead(log.key, to: log.packed) }
    }
}

/// Removes the records of streams that have lost both their log and their entry. Returns the logs.
struct DropStrayRecords: Step {
    static let kind: StepKind = .dropStrayRecords
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> [StreamLog] {
        let logs = try ListLogs().run(in: context)
        var rest = RowKeys.all(.logged)
        for log in logs {
            try context.rows.remove(rest.before(log.records.start))
            guard let end = log.records.end else { return logs }
            rest = rest.from(end)
        }
        try context.rows.remove(rest)
        return logs
    }
}

extension MendLogs {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(loss: buffer.unpack(), streams: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(loss, streams) }
}
