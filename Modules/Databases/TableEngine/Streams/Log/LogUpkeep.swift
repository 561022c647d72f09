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
        case .close: try log.close(in: context)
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

extension ChangeLog {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), change: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, change) }
}
