import Gossip
import RPC
import StateMachines

/// The seeds as the gossip knows them.
///
/// It keeps host names, which are resolved for each attempt, because a node that moves to another address keeps its
/// name. It exchanges its state with seeds over TCP, and does not send them datagrams. A name that is too long for the
/// gossip, as full names in Kubernetes often are, gets a short form.
struct GossipSeeds: Sendable {
    /// The most addresses of a name that one attempt asks, which is as many as the gossip asks of a list.
    private static let attemptLimit: Int = 3
    private static let lookupTimeout: Duration = .seconds(5)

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

    /// Returns the endpoints with which to exchange a state, for an address that need not be that of a seed. For a
    /// name, these are some of its addresses at which the state has no living member, such as this node.
    func endpoints(
        of address: GossipAddress, for state: GossipState, with lookups: NameLookups = .shared
    ) async throws(ConnectionCloseReason) -> [Endpoint] {
        guard let seed = endpoints[address], !seed.isAddress else { return [address.endpoint] }
        let known: Set<Endpoint> = Set(
            state.members.filter { $0.member.status == .alive }.map(\.member.address.endpoint))
        let unknown: [Endpoint] = try await lookups.endpoints(of: seed, within: Self.lookupTimeout).filter {
            !known.contains($0)
        }
        return Array(unknown.shuffled().prefix(Self.attemptLimit))
    }
}
