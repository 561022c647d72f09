import Gossip
import StateMachines

/// The seeds of a member, and what each has said when it was last asked.
struct SeedList: Sendable {
    enum Finding: Hashable, Sendable {
        case member
        case itself
        /// It may answer later.
        case silent(String)
        /// It will not let this member in.
        case unsuitable(String)

        var isSilent: Bool { if case .silent = self { true } else { false } }

        var reason: String? {
            switch self {
            case .silent(let reason), .unsuitable(let reason): reason
            case .member, .itself: nil
            }
        }
    }

    private struct Seed {
        let endpoint: Endpoint
        /// What the state machine knows it by. A name can be too long for that, and has an alias.
        let address: GossipAddress
        var findings: [Finding] = [.silent("it has not answered yet")]
    }

    private static let aliasHost: String = "a seed"

    let place: GossipPlace
    private var seeds: [Seed] = []

    init(_ texts: [String], for place: GossipPlace) throws(GossipNode.StartFailure) {
        self.place = place
        for text in texts {
            guard let endpoint = GossipPlace.endpoint(text) else {
                throw .init(description: "the seed “\(text)” is not HOST:PORT")
            }
            let literal: Endpoint? = GossipPlace.canonical(endpoint.host, port: endpoint.port)
            let seed: Endpoint = literal ?? endpoint
            guard seeds.count < SWIM.seedLimit, !seeds.contains(where: { $0.endpoint == seed }) else { continue }
            let known: Endpoint = literal ?? Endpoint(host: Self.aliasHost, port: seeds.count)
            guard let address = GossipAddress(host: known.host, port: UInt16(known.port)) else {
                preconditionFailure("the IP address \(known.host) is too long")
            }
            seeds.append(Seed(endpoint: seed, address: address))
        }
    }

    var addresses: [GossipAddress] { seeds.map(\.address) }

    /// Whether no further answer can change anything.
    var isSettled: Bool { !seeds.contains { $0.findings.contains(where: \.isSilent) } }

    /// What is wrong with the seeds, or `nil` if each is this member.
    var reasons: String? {
        let reasons: [String] = seeds.compactMap { seed in
            let texts: Set<String> = Set(seed.findings.compactMap(\.reason))
            return texts.isEmpty ? nil : "\(seed.endpoint): \(texts.sorted().joined(separator: ", and "))"
        }
        return reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    }

    /// Returns the seed for which an address stands, if there is one.
    func endpoint(for address: GossipAddress) -> Endpoint? { seeds.first { $0.address == address }?.endpoint }

    mutating func note(_ findings: [Finding], of address: GossipAddress) {
        if let index = seeds.firstIndex(where: { $0.address == address }) { seeds[index].findings = findings }
    }
}
