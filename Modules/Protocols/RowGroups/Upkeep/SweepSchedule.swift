import PlantedBugs
import StateMachines

/// Decides when a group gets a full sweep: at intervals, and after a replica has returned with the pages that were
/// discarded without it.
struct SweepSchedule {
    private var next: Instant
    private var reachableReplicas: Int = 0
    private var hasReplicaReturned: Bool = false

    init(first: Instant) { next = first }

    /// Notes that a replica has restarted or is new, or that this node has become the runner.
    mutating func noteMove() { hasReplicaReturned = true }

    /// Returns whether a sweep has to begin.
    mutating func takeSweep(after inspection: GroupInspection, every interval: Duration, at now: Instant) -> Bool {
        if inspection.reachableReplicas > reachableReplicas { hasReplicaReturned = true }
        reachableReplicas = inspection.reachableReplicas
        if PlantedBug.returnBringsNoSweep.isPlanted { hasReplicaReturned = false }
        // If the group has been emptied meanwhile, this waits until repair brings one of those pages.
        let followsReturn = inspection.hasPages && exchange(&hasReplicaReturned, with: false)
        guard next <= now else { return followsReturn }
        next = now.advanced(by: interval)
        return inspection.hasHead || inspection.hasPages
    }
}
