import NIOCore
import NodeCore

/// The caller of an operation, its interface, and its time of arrival.
/// The operations of an HTTP batch share one context; each step of a Redis command has its own.
package struct RequestContext: Sendable {
    /// The party on whose behalf an operation runs.
    package enum Principal: Hashable, Sendable {
        /// The program that the node is part of.
        case program
        /// A client in plaintext, where that is served.
        case anonymous
        /// A client of a node with a secret that has not logged in.
        case stranger
        /// A member or a client that has proved the secret.
        case administrator
        case token(ActiveToken)
    }

    /// The caller at a port, if the node has a secret.
    package let caller: Requester?
    /// How the request has reached the node.
    package let interface: ClientInterface
    /// When the request was complete, and no earlier one of its own connection held it back any more.
    package let arrival: NIODeadline
    /// The way of its connection into the node; `nil` if the request has no connection.
    package let line: WaitingLine?

    /// Creates the context of a request, which by default arrives now.
    package init(
        via interface: ClientInterface, by caller: Requester? = nil, in line: WaitingLine? = nil,
        arrival: NIODeadline = .now()
    ) {
        self.line = line
        self.caller = caller
        self.interface = interface
        self.arrival = arrival
    }

    /// The party on whose behalf the operation runs.
    package var principal: Principal { caller?.principal ?? (interface == .embedded ? .program : .anonymous) }
}
