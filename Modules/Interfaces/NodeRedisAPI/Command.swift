import Coordinator
import RedisCommands

/// What a node has to do for a valid command.
enum Command {
    /// Nothing: the reply is known.
    case reply(Reply)
    /// An operation for each key, and the way in which their results make up the reply.
    case keys([KeyOperation], Combination)
    /// A question about all keys, or about the cluster.
    case query(Query)

    enum Combination {
        /// The reply is the result of any operation: there is only one, or all have the same.
        case any
        /// The reply is an array of the results.
        case array
        /// The reply is the sum of the results.
        case sum
    }

    enum Query: Sendable {
        case scan(Scan)
        case size
        case info([ServerInfo.Section])
        case cluster(ClusterTopology.Question)
    }
}
