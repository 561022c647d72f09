import Coordinator
import PlantedBugs
import Ring
import StateMachines
import Storage

/// The one order in which nodes choose among the members of a partition: for the coordinator of a write, for the runner
/// of a group, and for the replicas that a read asks first.
///
/// Holders come first. Sick members come last among them, silent ones before those, and far ones before those. Equal
/// members keep the order of the ring. A node does not prefer itself, so all choose the same coordinator for a key.
/// A local request has only the members of its site in its map, and so each site has a first owner of its own.
enum MemberRanking {
    /// Returns the position of the coordinator for a write. If no holder is left, it is another owner or, for a sloppy
    /// write, a fallback, and at last a holder of another site. The plan gets its fallbacks when they are needed.
    static func coordinator(
        of plan: inout ReplicaPlan, besides tried: PositionSet, isSloppy: Bool, down: DownNodes, at now: Instant,
        isSilent: (NodeID) -> Bool
    ) -> Int? {
        let holders: PositionSet = (plan.map.holders & plan.map.reachable) - tried
        if let holder = first(of: holders, in: plan, at: now, isSilent: isSilent) { return holder }
        if ((plan.map.owners & plan.map.reachable) - tried).isEmpty { plan.addFallbacks(down: down) }
        let others: PositionSet = plan.map.owners | (isSloppy ? plan.map.fallbacks : [])
        return first(of: (others & plan.map.reachable) - tried, in: plan, at: now, isSilent: isSilent)
            ?? first(of: isSloppy ? plan.distantHolders - tried : [], in: plan, at: now, isSilent: isSilent)
    }

    /// Returns the position of the owner that coordinates the writes of a partition while all answer.
    static func firstOwner(in plan: ReplicaPlan, at now: Instant) -> Int? {
        plan.view.distances.far.isEmpty ? 0 : first(of: plan.map.owners, in: plan, at: now)
    }

    /// Returns the owners and holders that can be reached, in the order in which they would coordinate a write.
    static func replicas(in plan: ReplicaPlan) -> [NodeID] {
        var (rest, nodes): (PositionSet, [NodeID]) = (plan.map.replicas & plan.map.reachable, [])
        while let next = first(of: (rest & plan.map.holders).isEmpty ? rest : rest & plan.map.holders, in: plan) {
            rest.remove(next)
            nodes.append(plan.node(at: next))
        }
        return nodes
    }

    /// Returns the holders that a read of so many does not ask first: the sick ones, and those that are much farther
    /// than enough others. No other node has to agree, so this goes by the reader's own round trips.
    static func passedOver(byReadOf count: Int, under plan: ReplicaPlan) -> PositionSet {
        guard !plan.view.areAllQuick else { return [] }
        let sick: PositionSet = plan.view.sick.notes.isEmpty ? [] : plan.positions(where: plan.view.sick.passesOver)
        guard !plan.view.distances.roundTrips.isEmpty, !PlantedBug.readIgnoresDistance.isPlanted else { return sick }
        let well: PositionSet = (plan.map.holders & plan.map.reachable) - sick
        return well.reduce(into: sick) { passed, position in
            let limit: Int64 = plan.roundTrip(to: PositionSet(position)) / 2
            if well.count(where: { plan.roundTrip(to: PositionSet($0)) < limit }) >= count { passed.insert(position) }
        }
    }

    /// Returns until when a write has to wait, because its key is getting another coordinator (``Distances/Change``).
    ///
    /// The objects of groups need no order, and a write never gives more than half of its time.
    static func endOfPause(for put: ReceivedPut, under plan: ReplicaPlan, at now: Instant) -> Instant? {
        guard !plan.view.distances.changes.isEmpty, !ClosedKeys.contains(put.key),
            !PlantedBug.coordinatorMovesWithoutPause.isPlanted
        else { return nil }
        let holders: PositionSet = plan.map.holders & plan.map.reachable
        return plan.view.distances.changes.filter { $0.pause.contains(now) }.map(\.pause.upperBound).filter { end in
            2 * now.nanoseconds(to: end) <= now.nanoseconds(to: put.deadline)
                && first(of: holders, in: plan, at: now) != first(of: holders, in: plan, at: end)
        }.min()
    }

    /// Returns the first of some members. Without a time, no change of the far members counts that is still under way.
    private static func first(
        of candidates: PositionSet, in plan: ReplicaPlan, at time: Instant? = nil,
        isSilent: (NodeID) -> Bool = { _ in false }
    ) -> Int? {
        var best: (position: Int, rank: Int)?
        for position in candidates {
            let node: NodeID = plan.node(at: position)
            let isSick: Bool = plan.view.sick.passesOver(node) && !PlantedBug.sickMemberCoordinates.isPlanted
            // A member that is far from most others is still near its own site.
            let isFar: Bool =
                plan.view.distances.isFar(node, at: time) && !plan.isLocal && !PlantedBug.farMemberCoordinates.isPlanted
            let rank: Int = (isSick ? 4 : 0) + (isSilent(node) ? 2 : 0) + (isFar && plan.isHolder(position) ? 1 : 0)
            if rank == 0 { return position }
            if rank < best?.rank ?? .max { best = (position, rank) }
        }
        return best?.position
    }
}
