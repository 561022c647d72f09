internal import Gossip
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
            seeds.append(Seed(endpoint: seed))
        }
        // A list for several kinds of members may have some seeds that are not for this one.
        let obstacles: [String] = seeds.compactMap { seed in
            GossipPlace.canonical(seed.endpoint.host, port: 0).flatMap(place.obstacle)
        }
        if let first = seeds.first, obstacles.count == seeds.count {
            throw .init(description: "the seed \(first.endpoint) cannot be used: \(obstacles[0])")
        }
    }

    /// What the state machine knows the seeds by. A name can be too long for it, so each has a number as its port.
    var aliases: [GossipAddress] { seeds.indices.compactMap { GossipAddress(host: Self.aliasHost, port: UInt16($0)) } }

    /// Whether no further answer can change anything.
    var isSettled: Bool { !seeds.contains { $0.findings.contains(where: \.isSilent) } }

    /// What is wrong with the seeds, or `nil` if each is this member.
    var reasons: String? {
        let reasons: [String] = seeds.compactMap { seed in
            // Of a name such as localhost, the address of the other IP version does not matter.
            if seed.findings.contains(.itself), !seed.findings.contains(where: \.isSilent) { return nil }
            let texts: Set<String> = Set(seed.findings.compactMap(\.reason))
            return texts.isEmpty ? nil : "\(seed.endpoint): \(texts.sorted().joined(separator: ", and "))"
        }
        return reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    }

    /// Returns the seed for which an address stands, or `nil` if it is a member's.
    func endpoint(for alias: GossipAddress) -> Endpoint? { index(of: alias).map { seeds[$0].endpoint } }

    mutating func note(_ findings: [Finding], of alias: GossipAddress) {
        if let index = index(of: alias) { seeds[index].findings = findings }
    }

    private func index(of alias: GossipAddress) -> Int? {
        alias.host == Self.aliasHost && alias.port < seeds.count ? Int(alias.port) : nil
    }
}
