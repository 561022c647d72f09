import StateMachines

/// A node to which the client can connect.
package struct Destination: Hashable, Sendable {
    package let endpoint: Endpoint
    /// The member that must answer at the address, or `nil` for an address that the program has given. An advertised
    /// address may lead to another node from where the client is, for example to one in its own container.
    package let member: NodeID?
    /// The name that the program has given, if the endpoint is one of its addresses.
    package let name: String?

    package init(_ endpoint: Endpoint, member: NodeID? = nil, name: String? = nil) {
        self.endpoint = endpoint
        self.member = member
        self.name = name
    }

    /// The endpoint as the program has given it.
    package var host: Endpoint { name.map { Endpoint(host: $0, port: endpoint.port) } ?? endpoint }

    /// Leaves out the host if the ID will do, because each request looks up several destinations.
    package func hash(into hasher: inout Hasher) {
        if let member { hasher.combine(member.low) } else { hasher.combine(endpoint) }
    }
}
