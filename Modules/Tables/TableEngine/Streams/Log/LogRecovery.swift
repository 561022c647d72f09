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
            let affected = streams.filter { stream in
                StreamLog.rows(of: stream.id).contains { own in loss.ranges.contains { $0.overlap(with: own) != nil } }
            }
            let tables = affected.map(\.name.table).distinct
            guard consent.covers(tables) else { return next(.success(RecoveryReport(tables: tables))) }
            gatherAll(affected.filter(\.isOpen)) {
                calls.send(BreakStream(stream: $0.id), to: .catalogue, then: $1)
            } then: { result in
                guard result.value(else: next) != nil else { return }
                calls.send(MendLogs(loss: loss, streams: affected.map(\.id)), to: group) {
                    next($0.map { _ in RecoveryReport(tables: tables, isAccepted: true) })
                }
            }
        }
    }

    /// Closes the logs that the catalogue does not know, so that they expire. A log is younger than its entry.
    func closeOrphans(then next: @escaping Completion<Done>) {
        calls.send(ListLogs(), to: group) { result in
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

    private func findStreams<Value>(
        else failure: @escaping Completion<Value>, then next: @escaping ([TableStream]) -> Void
    ) {
        calls.send(FindStreams(keys: RowKeys.all(.stream)), to: .catalogue) { result in
            if let streams = result.value(else: failure) { next(streams.filter { $0.home == group }) }
        }
    }
}

/// Gives up rows of a group of logs. In the same step, the affected streams begin to tell their readers.
struct MendLogs: Step {
    static let kind: StepKind = .mendLogs
    static let isRead: Bool = false

    let loss: Mend.Loss
    let streams: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        switch loss {
        case .gaps(let gaps): try context.rows.giveUp(gaps)
        case .earlierState(let draft): try context.rows.goBack(toDraft: draft)
        }
        for stream in streams {
            var log = try StreamLog.of(stream, in: context)
            try log.mend(after: loss.ranges, in: context)
            try log.store(in: context)
        }
        return Done()
    }
}

extension MendLogs {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(loss: buffer.unpack(), streams: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(loss, streams) }
}
