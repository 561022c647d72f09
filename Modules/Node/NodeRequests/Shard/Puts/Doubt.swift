import Coordinator
import PlantedBugs
import Ring
import StateMachines

/// Whether a coordinator may have missed writes, so that a write without a context should read a quorum first.
///
/// No promise rests on this. A coordinator that is wrongly sure gets reports, and its client an unknown outcome. One
/// that is wrongly in doubt spends a round trip.
struct Doubt {
    /// How long doubt outlasts its cause. Other nodes notice a change at other times, and coordinate until then.
    private static let linger: Duration = .seconds(3)
    /// How long it lasts after missed writes have shown. By default, anti-entropy compares all copies in this time.
    private static let repairTime: Duration = .seconds(60)

    private var end: Instant?

    /// Returns whether the node at position `own` is in doubt about the partition of a plan.
    func holds(for plan: ReplicaPlan, own: Int, at now: Instant) -> Bool {
        if PlantedBug.coordinatorNeverDoubts.isPlanted { return false }
        let (map, standing): (ReplicaMap, Standing) = (plan.map, plan.view.standing)
        if let end, now < end { return true }
        return standing.awaitsComparison || standing.doubts(plan.partition) || !plan.view.sick.notes.isEmpty
            || map.holders != map.owners || !(map.owners - map.reachable).isEmpty
            || own != MemberRanking.firstOwner(in: plan, at: now)
    }

    /// Notes that other nodes may coordinate this node's keys, or have just done so.
    mutating func noteDisturbance(at now: Instant) { extend(to: now.advanced(by: Self.linger)) }

    /// Notes that this node has missed a write, or is about to.
    mutating func noteMissedWrite(at now: Instant) { extend(to: now.advanced(by: Self.repairTime)) }

    /// Notes the end of a view.
    mutating func leave(_ view: ClusterView, at now: Instant) {
        if !view.reachesAll || !view.sick.notes.isEmpty || view.standing.awaitsComparison { noteDisturbance(at: now) }
    }

    private mutating func extend(to time: Instant) { end = max(end ?? time, time) }
}
