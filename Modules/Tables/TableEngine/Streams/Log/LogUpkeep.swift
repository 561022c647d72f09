import RowGroups
import StateMachines
import TableItems

/// Ends a log, or drops the records that it has now.
struct ChangeLog: Step {
    enum Change: Int, Packable {
        case close, purge
    }

    static let kind: StepKind = .changeLog
    static let isRead: Bool = false

    let stream: UInt64
    let change: Change

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        var log = try StreamLog.of(stream, in: context)
        let before = log.extent
        switch change {
        case .close: log.close(in: context)
        case .purge: try log.trim(through: before.end, in: context)
        }
        if log.extent != before { try log.store(in: context) }
        return Done()
    }
}

struct ListLogs: Step {
    static let kind: StepKind = .listLogs
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> [StreamLog] { try context.values(in: RowKeys.all(.log)) }
}

/// Drops the old records of a group, and the logs that were closed long ago. Returns whether it has left some.
struct TidyLogs: Step {
    static let kind: StepKind = .tidyLogs
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> Bool {
        let age = context.limits.recordAge
        for var log in try ListLogs().run(in: context) {
            guard context.rows.hasRoom else { return true }
            if log.extent.recordCount > 0, context.hasPassed(age, since: log.oldestTime) {
                try log.trim(through: log.position(before: context.certainTime - age, in: context), in: context)
                try log.store(in: context)
            }
            // It outlasts its entry in the catalogue, whose readers would take an absent log for an open one.
            if log.extent.isClosed, context.hasPassed(2 * age, since: log.time) { try context.rows.remove(log.key) }
        }
        return false
    }
}

extension ChangeLog {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), change: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, change) }
}
