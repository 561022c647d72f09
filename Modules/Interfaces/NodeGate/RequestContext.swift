import NodeControl

/// The caller of an operation, its interface, and its connection.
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
    package let interface: RequestInterface
    /// The way of its connection into the node; `nil` if the request has no connection.
    package let line: WaitingLine?
    /// Whether a standby admits the operation whatever its kind: it is a follower's, or only measures or checks data.
    package var suitsStandby: Bool = false

    package init(via interface: RequestInterface, by caller: Requester? = nil, in line: WaitingLine? = nil) {
        self.line = line
        self.caller = caller
        self.interface = interface
    }

    /// The party on whose behalf the operation runs.
    package var principal: Principal { caller?.principal ?? (interface == .embedded ? .program : .anonymous) }
}
