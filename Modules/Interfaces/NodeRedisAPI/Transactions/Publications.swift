import KeyQueries
import RedisCommands

/// The messages of a transaction whose other commands have run, or of a script that has. They take a round each.
final class Publications {
    /// A message, and the index of its reply among those of the transaction. A script keeps its own reply unless its
    /// message fails.
    typealias Entry = (message: ChannelMessage, index: Int, isOfScript: Bool)

    private var entries: ArraySlice<Entry>
    private var replies: [Reply]
    private let assemble: ([Reply]) -> Reply

    init(_ entries: [Entry], completing replies: [Reply], as assemble: @escaping ([Reply]) -> Reply = Reply.array) {
        self.entries = entries.sorted { $0.index < $1.index }[...]
        self.assemble = assemble
        self.replies = replies
    }

    /// Returns the next round, or the reply to `EXEC`.
    func next() -> Command {
        guard let (message, index, isOfScript) = entries.popFirst() else { return .reply(assemble(replies)) }
        let query: Command.Query = .publish(message) { reply in
            if !isOfScript { self.replies[index] = reply }
            // A client must not repeat the writes of the transaction.
            if case .error(let text) = reply, reply.invitesRetry || isOfScript {
                self.replies[index] = Reply(.uncertain, "the other commands have run, and PUBLISH has failed: \(text)")
            }
            return self.next()
        }
        return .query(query)
    }
}
