import KeyQueries
import RedisCommands

/// The `PUBLISH` commands of a transaction whose other commands have run. They take a round each.
final class Publications {
    /// A message, and the index of its reply among those of the transaction.
    typealias Entry = (message: ChannelMessage, index: Int)

    private var entries: ArraySlice<Entry>
    private var replies: [Reply]

    init(_ entries: [Entry], completing replies: [Reply]) {
        self.entries = entries[...]
        self.replies = replies
    }

    /// Returns the next round, or the reply to `EXEC`.
    func next() -> Command {
        guard let (message, index) = entries.popFirst() else { return .reply(.array(replies)) }
        let query: Command.Query = .publish(message) { reply in
            self.replies[index] = reply
            // A client must not repeat the writes of the transaction.
            if case .error(let text) = reply, reply.invitesRetry {
                self.replies[index] = Reply(.refused, "the other commands have run, and PUBLISH has failed: \(text)")
            }
            return self.next()
        }
        return .query(query)
    }
}
