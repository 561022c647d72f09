import ClusterMessages
import Coordinator
import KeyQueries
import NodeGate
import RedisCommands

/// What a node has to do next for a command.
///
/// A command that takes several rounds, such as `KEYS`, has a function that makes the next round from the answer to
/// this one. Such a function only decides, and the connection's event loop calls it.
enum Command {
    /// Nothing: the reply is known.
    case reply(Reply)
    /// An operation for each key, and the way in which their results make up the reply. If one result is an error, that
    /// is the reply.
    case keys([KeyOperation], Combination)
    /// Something that waits for all earlier commands of the connection, and for which later ones wait.
    case query(Query)
    /// A step in a database of the atomic port.
    case database(DatabaseOperation)

    enum Combination {
        /// The reply is the result of any operation: there is only one, or all have the same.
        case any
        /// The reply is an array of the results.
        case array
        /// The reply is the sum of the results.
        case sum
        /// The reply is a function of the results.
        indirect case assembled(by: ([Reply]) -> Reply)
        /// Another round follows, for which later commands wait.
        indirect case followed(by: ([Reply]) -> Command)
    }

    // Indirect, like the other rare cases, so that a command for a key is small.
    indirect enum Query {
        /// Lists a page. The response has only the keys that the listing selects.
        case list(Listing, then: (ListResponse) -> Command)
        /// Gets the status of the cluster: from all members, or as this node knows it.
        case status(asksMembers: Bool, then: (ClusterStatus) -> Command)
        /// Serves a request whose response matters to the connection's transaction.
        case serve(KeyRequest, then: (KeyResponse, inout Transaction) -> Command)
        /// Runs a program without a key, which needs no other node. It yields an array of replies, or an error.
        case evaluate(Program, then: (Reply) -> Command)
        /// Goes on with the connection's session, which no later command has changed yet.
        case resume((inout Session) -> Command)
        /// Publishes a message. Without a next round, later commands wait only until it begins.
        case publish(ChannelMessage, then: ((Reply) -> Command)?)
        /// Asks the Redis ports of all members.
        case poll(RedisQuestion, then: (PollResult) -> Command)
        /// Changes the connection's subscriptions. Their confirmations take the place of the reply.
        case change(SubscriptionChange)
    }
}
