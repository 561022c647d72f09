import Causality
import Hashing
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// One round of requests of a restore: which members are asked about each entry, and whose answers suffice.
struct RestoreRecipients {
    /// The members that are asked about one entry.
    struct Quorum {
        /// A majority of these has to answer: the owners for a merge, the holders for their contexts.
        let majorityOf: [NodeID]
        /// For a merge, the holders too. Reads ask them, and they differ from the owners while partitions move.
        var holders: [NodeID] = []

        var members: [NodeID] { majorityOf + holders.filter { !majorityOf.contains($0) } }

        /// Returns whether these members are enough. A merge needs the joint quorum of a write (`QuorumRequirement` in
        /// `Coordinator`), so that every later read of a majority finds it.
        func isMet(by members: [NodeID]) -> Bool {
            let majority = majorityOf.count / 2 + 1
            let needed = min(majority + max(holders.count - majorityOf.count, 0), holders.count)
            return majorityOf.count(where: members.contains) >= majority
                && holders.count(where: members.contains) >= needed
        }
    }

    /// The entries that one member is asked about.
    struct Share {
        let member: NodeID
        /// The indices of those for whose majority it counts, and of those that it only holds.
        var counted: [Int] = []
        var held: [Int] = []

        var indices: [Int] { counted + held }
    }

    /// The quorum of each entry.
    let quorums: [Quorum]
    /// The share of each member, in the order of the requests.
    let shares: [Share]

    init(merging entries: [TransferEntry], in ring: HashRing) {
        self.init(
            entries.map {
                let partition = ring.partition(of: ring.tokenSpace.token(of: $0.key))
                if PlantedBug.restoreSkipsHolders.isPlanted { return Quorum(majorityOf: ring.ownerIDs(of: partition)) }
                return Quorum(majorityOf: ring.ownerIDs(of: partition), holders: ring.holderIDs(of: partition))
            })
    }

    init(askingHoldersOf entries: [TransferEntry], in ring: HashRing) {
        self.init(
            entries.map {
                Quorum(majorityOf: ring.holderIDs(of: ring.partition(of: ring.tokenSpace.token(of: $0.key))))
            })
    }

    init(storing entries: [TransferEntry], at member: NodeID) {
        self.init(entries.map { _ in Quorum(majorityOf: [member]) })
    }

    private init(_ quorums: [Quorum]) {
        var shares: [NodeID: Share] = [:]
        for (index, quorum) in quorums.enumerated() {
            for member in quorum.majorityOf { shares[member, default: Share(member: member)].counted.append(index) }
            for member in quorum.holders where !quorum.majorityOf.contains(member) {
                shares[member, default: Share(member: member)].held.append(index)
            }
        }
        self.quorums = quorums
        self.shares = shares.values.sorted { $0.member < $1.member }
    }

    /// Returns the writes of each entry's key that the members know, or `nil` if too few have answered.
    func contexts(in replies: RestoreReplies) -> [CausalContext]? {
        var known = [CausalContext](repeating: CausalContext(), count: quorums.count)
        var answered = [[NodeID]](repeating: [], count: quorums.count)
        for share in shares {
            guard case .contexts(let contexts) = replies[share.member], contexts.count == share.indices.count else {
                continue
            }
            for (index, context) in zip(share.indices, contexts) {
                known[index].merge(context)
                answered[index].append(share.member)
            }
        }
        return areEnough(answered) ? known : nil
    }

    /// Returns the members that have stored each entry, or `nil` if too few have either stored it or rejected its size.
    func storingMembers(in replies: RestoreReplies) -> [[NodeID]]? {
        var answered = [[NodeID]](repeating: [], count: quorums.count)
        var stored = answered
        for share in shares {
            guard case .stored(except: let places) = replies[share.member] else { continue }
            let rejected = Set(places)
            for (place, index) in share.indices.enumerated() {
                answered[index].append(share.member)
                if !rejected.contains(place) { stored[index].append(share.member) }
            }
        }
        return areEnough(answered) ? stored : nil
    }

    private func areEnough(_ members: [[NodeID]]) -> Bool {
        zip(quorums, members).allSatisfy { $0.isMet(by: $1) }
    }
}
