import Causality
import RowGroups
import StateMachines
import TableItems

/// Drops the old records of a group, and the logs that were closed long ago. Returns whether it has left some.
struct TidyLogs: Step {
    /// The end that a log had at some time. It gives an age to records whose own times are far in the future.
    fileprivate struct Dating {
        let end: UInt64
        let time: UInt64
    }

    static let kind: StepKind = .tidyLogs
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> Bool {
        let age = context.limits.recordAge
        for var log in try ListLogs().run(in: context) {
            guard context.rows.hasRoom else { return true }
            if let position = try expiredPosition(in: log, context) {
                try log.trim(through: position, in: context)
                try log.store(in: context)
            }
            // It outlasts its entry in the catalogue, whose readers would take an absent log for an open one.
            if log.extent.isClosed, context.hasPassed(2 * age, since: log.time) {
                try context.rows.remove(log.key)
                try context.rows.remove(RowKeys.key(.dating, log.stream))
            }
        }
        return false
    }

    /// Returns the position up to which a log has to be trimmed, if it has to be.
    private func expiredPosition(in log: StreamLog, _ context: StepContext) throws(GroupFailure) -> UInt64? {
        let age = context.limits.recordAge
        let isMended = log.oldestTime == 0 && log.extent.start > 0
        guard log.extent.recordCount > 0 || isMended, let now = context.time.latest else { return nil }
        if context.hasPassed(age, since: log.oldestTime) {
            return try log.position(before: context.certainTime - age, in: context)
        }
        guard log.oldestTime > now + age else { return nil }
        let key = RowKeys.key(.dating, log.stream)
        if let dating: Dating = try context.value(for: key), dating.end > log.extent.start, dating.time <= now + age {
            return context.hasPassed(age, since: dating.time) ? dating.end : nil
        }
        try context.rows.set(key, to: Dating(end: log.extent.end, time: now).packed)
        return nil
    }
}

extension TidyLogs.Dating: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(end: buffer.unpack(), time: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(end, time) }
}
