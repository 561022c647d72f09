import Causality
import Hashing
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Finds out from the other replicas which of the chosen keys have no register there either.
///
/// A copy with the same hash has none. A replica with another hash is asked for its copy. A key passes if no replica
/// objects, and half of its holders have answered, which meet every majority that has chosen an atomic write.
struct RegisterCheck: Sendable {
    let view: TransferView
    private let candidates: [ExpiryCandidate]
    /// The replicas that have no register, for each token. Only looked up, never iterated.
    private var witnesses: [UInt64: [NodeID]] = [:]
    /// The number of replicas that have a register or may have one, for each token. Only looked up.
    private var doubts: [UInt64: Int] = [:]
    /// The members that have answered.
    private(set) var respondents: Set<NodeID> = []

    init(_ candidates: [ExpiryCandidate], view: TransferView) {
        self.candidates = candidates
        self.view = view
    }

    /// Returns the partitions of this node whose keys can pass.
    static func partitions(in view: TransferView) -> PartitionSet {
        view.owned.intersection(view.held).filtered { hasHalf(of: view.holders(of: $0)) { view.isReachable($0) } }
    }

    /// The first question for each replica, in the order of the members.
    var questions: [(NodeID, CopyQuery)] {
        var shares: [NodeID: [OfferRequest.Entry]] = [:]
        for entry in candidates.map(\.entry) {
            let partition: PartitionID = view.tokenSpace.partition(of: entry.token)
            let holders: [NodeID] = view.holders(of: partition)
            for node in holders + view.owners(of: partition).filter({ !holders.contains($0) }) where node != view.own {
                shares[node, default: []].append(OfferRequest.Entry(entry))
            }
        }
        return view.members.filter { view.isReachable($0) }.compactMap { node in
            shares[node].map { (node, .missing($0)) }
        }
    }

    var passed: [ExpiryCandidate] {
        if PlantedBug.earlyExpiryAsksNobody.isPlanted { return candidates }
        return candidates.filter { candidate in
            let token: UInt64 = candidate.entry.token
            let holders: [NodeID] = view.holders(of: view.tokenSpace.partition(of: token))
            return doubts[token, default: 0] == 0
                && Self.hasHalf(of: holders) { $0 == view.own || witnesses[token]?.contains($0) == true }
        }
    }

    /// Notes the answer of a replica, and returns the next question for it, if any.
    mutating func note(_ report: CopyReport, to query: CopyQuery, by node: NodeID) -> CopyQuery? {
        respondents.insert(node)
        switch (query, report) {
        case (.missing(let entries), .missing(let indices)) where indices.allSatisfy(entries.indices.contains):
            for entry in entries { witnesses[entry.token, default: []].append(node) }
            for index in indices { doubts[entries[index].token, default: 0] += 1 }
            return indices.isEmpty ? nil : .load(indices.map { entries[$0] }, byteLimit: HandoffLimits.batchBytes)
        case (.load(let entries, _), .loaded(let copies, let count)):
            for entry in entries.prefix(max(count, 0)) { doubts[entry.token, default: 0] -= 1 }
            for copy in copies where copy.object.hasRegister {
                doubts[view.tokenSpace.token(of: copy.key).value, default: 0] += 1
            }
            return nil
        default:
            return nil
        }
    }

    private static func hasHalf(of holders: [NodeID], where counts: (NodeID) -> Bool) -> Bool {
        holders.count(where: counts) * 2 >= holders.count
    }
}
