import RPC
import StateMachines
import Synchronization

/// A given name stands for the list of its addresses.
extension ToystoreClient {
    /// How long the result of a lookup serves for new connections.
    private static let lookupLifetime: Duration = .seconds(1)

    /// Looks up the name of a given node, and throws unless the node is one of its addresses.
    ///
    /// Each new connection does this first, because another cluster may have an address that the name had earlier.
    func lookUp(nameOf node: Destination) async throws(ConnectionCloseReason) {
        let name: Endpoint = node.host
        let last: Instant? = state.withLock { $0.lookupTimes[name] }
        if last.map({ $0.advanced(by: Self.lookupLifetime) <= .now }) ?? true {
            let addresses: [Endpoint] = try await configuration.lookups.endpoints(
                of: name, within: configuration.connection.connectTimeout)
            let idle: [NodeLink] = state.withLock { state in
                state.lookupTimes[name] = .now
                defer { state.retireLinks(to: state.router.resolve(name, to: addresses)) }
                return state.takeIdleLinks()
            }
            for link in idle { Task { await link.close() } }
        }
        guard state.withLock({ $0.router.knows(node) }) else { throw .closedHere }
    }

    /// Returns a new client for each given address, and for each that a given name is known to have. Such a client
    /// never turns to another node.
    package func clientsOfGivenAddresses() throws(ClientFailure) -> [ToystoreClient] {
        try state.withLock { $0.router.given }.filter(\.endpoint.isAddress).map { node throws(ClientFailure) in
            var configuration: ClientConfiguration = configuration
            configuration.hostName = node.name
            return try ToystoreClient(nodes: [node.endpoint], configuration: configuration)
        }
    }
}
