import RowGroups
import StateMachines
import TableItems

/// Applies or discards the intents of attempts that are decided. Anybody may send it, any number of times.
struct Resolve: Step {
    static let kind: StepKind = .resolve
    static let isRead: Bool = false

    var committed: [Attempt] = []
    var aborted: [Attempt] = []
    /// The most intents to resolve.
    var limit: Int = .max

    /// Returns whether none is left.
    func run(in context: StepContext) throws(GroupFailure) -> Bool {
        try context.intents.resolve(committed: committed, aborted: aborted, limit: limit)
    }
}

extension Resolve {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (committed, aborted, limit) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(committed, aborted, limit) }
}
