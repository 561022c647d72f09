import RowGroups
import StateMachines
import TableItems

/// Applies or discards the intents of attempts that are decided. Anybody may send it, any number of times.
struct Resolve: Step {
    static let kind: StepKind = .resolve
    static let isRead: Bool = false

    var committed: [Attempt] = []
    var aborted: [Attempt] = []

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        try context.intents.resolve(committed: committed, aborted: aborted)
        return Done()
    }
}

extension Resolve {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (committed, aborted) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(committed, aborted) }
}
