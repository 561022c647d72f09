import NIOCore
import NodeCore

/// The caller of an operation, its interface, and its time of arrival.
/// The operations of an HTTP batch share one context; each step of a Redis command has its own.
package struct RequestContext: Hashable, Sendable {
    /// The party on whose behalf an operation runs.
    package enum Principal: Hashable, Sendable {
        /// The program that the node is part of.
        case program
        /// A client at a port.
        case anonymous
    }

    /// The caller.
    package let principal: Principal
    /// How the request has reached the node.
    package let interface: ClientInterface
    /// When the request was complete, and no earlier one of its own connection held it back any more.
    package let arrival: NIODeadline

    /// Creates the context of a request, which by default arrives now.
    package init(via interface: ClientInterface, arrival: NIODeadline = .now()) {
        principal = interface == .embedded ? .program : .anonymous
        self.interface = interface
        self.arrival = arrival
    }
}
