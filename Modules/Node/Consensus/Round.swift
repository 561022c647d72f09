import Coordinator
import PlantedBugs

/// The replicas of a key under one view, and which of them count so far. Fallbacks take no part.
///
/// It needs the quorum of a strict write to a majority. That leaves out at most a minority of N among all owners and
/// holders, so any two rounds meet while the members change, and after the removal of a holder.
package struct Round: Equatable, Sendable {
    package let map: ReplicaMap
    /// The position of the proposer, if it is a replica.
    package let own: Int?
    private let requirement: QuorumRequirement
    private(set) var counted: PositionSet = []
    /// The replicas that may still count.
    package private(set) var outstanding: PositionSet
    /// The rounds among the replicas of single sites, each of which needs its quorum too.
    package var sites: [Round] = []

    package init(map: ReplicaMap, own: Int?) {
        self.map = map
        self.own = own.flatMap { map.replicas.contains($0) ? $0 : nil }
        requirement = QuorumRequirement.write(.quorum, primaries: nil, durable: nil, map: map)
        outstanding = map.replicas & map.reachable
    }

    /// The number of replicas that a round needs, for failures.
    package var requiredCount: Int { max(requirement.holders, requirement.owners, requirement.replicas) }

    /// The replicas that do not count so far.
    package var missing: PositionSet { map.replicas - counted }

    /// Whether enough replicas count, or still can.
    package var isPossible: Bool { isQuorum(counted | outstanding) }

    var isComplete: Bool { isQuorum(counted) }

    /// The other replicas that can be reached.
    var peers: PositionSet { outstanding - (own.map { PositionSet($0) } ?? []) }

    /// Returns whether the other replicas that can be reached are too few to decide.
    package func needs(_ replicas: PositionSet) -> Bool { !isQuorum((map.replicas & map.reachable) - replicas) }

    /// Returns whether these replicas decide.
    package func isQuorum(_ replicas: PositionSet) -> Bool {
        let owners = (replicas & map.owners).count
        if PlantedBug.atomicQuorumIgnoresHolders.isPlanted { return owners >= requirement.owners }
        return owners >= requirement.owners && (replicas & map.holders).count >= requirement.holders
            && (replicas & map.replicas).count >= requirement.replicas
            && (PlantedBug.roundSkipsSite.isPlanted || sites.allSatisfy { $0.isQuorum(replicas) })
    }

    /// Notes the answer of an ``outstanding`` replica.
    mutating func settle(_ position: Int, counts: Bool) {
        outstanding.remove(position)
        if counts { counted.insert(position) }
    }
}
