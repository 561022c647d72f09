/// What the Redis server of a node reports, for metrics. It is declared here so that a node without that protocol does
/// not need the module of the server. A command that succeeds is not reported.
package enum RedisObservation: Hashable, Sendable {
    /// The reason why the server has ended a connection.
    package enum DropReason: Hashable, Sendable {
        /// The input has violated the protocol or the limits of a command, or was HTTP or TLS.
        case malformed
        /// The commands of all connections took too much memory.
        case memory
        /// The client was idle, or did not finish a command or read its replies in time.
        case timeout
    }

    /// A connection was admitted.
    case opened
    /// A connection was not admitted, because there are too many.
    case refused
    /// The reply to a command was an error.
    case failed
    /// The server has ended a connection because of its client.
    case dropped(DropReason)
}

/// Receives observations on the event loop that makes them, so it must return quickly.
package typealias RedisObserver = @Sendable (RedisObservation) -> Void
