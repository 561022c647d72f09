import RowGroups
import StateMachines
import TableItems

/// Makes a shard refuse the steps of earlier versions of the catalogue, and removes the rows of some spaces.
struct Fence: Step, Equatable, Sendable {
    static let kind: StepKind = .fence
    static let isRead: Bool = false

    let version: Int
    let dropped: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        try context.raiseVersion(to: version)
        for space in dropped { try KeptReplies(context: context).drop(in: space) }
        for rows in dropped.flatMap({ [RowKeys.all(.item, in: $0), RowKeys.all(.expiry, in: $0)] }) {
            try context.rows.remove(rows)
            try context.rows.remove(Intents.keys(on: rows))
        }
        return Done()
    }
}

extension Fence {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (version, dropped) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(version, dropped) }
}
