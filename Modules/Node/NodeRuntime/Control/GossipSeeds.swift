import Gossip
import StateMachines

/// The seeds as the gossip knows them.
///
/// It keeps host names, which are resolved for each attempt, because a node that moves to another address keeps its
/// name. It exchanges its state with seeds over TCP, and does not send them datagrams. A name that is too long for the
/// gossip, as full names in Kubernetes often are, gets a short form.
struct GossipSeeds: Sendable {
    /// The address of each seed.
    private(set) var addresses: [GossipAddress] = []
    private var endpoints: [GossipAddress: Endpoint] = [:]

    init(_ seeds: [Endpoint]) {
        for (index, seed) in seeds.enumerated() {
            let port = UInt16(clamping: seed.port)
            // No host has a `#`.
            let short = String(decoding: seed.host.utf8.prefix(GossipAddress.hostByteLimit - 12), as: UTF8.self)
            guard
                let address = GossipAddress(host: seed.host, port: port)
                    ?? GossipAddress(host: "\(short)…#\(index + 1)", port: port)
            else { continue }
            addresses.append(address)
            endpoints[address] = seed
        }
    }

    /// Returns the endpoint at which to reach an address, which need not be that of a seed.
    func endpoint(of address: GossipAddress) -> Endpoint {
        endpoints[address] ?? address.endpoint
    }
}
