import PlantedBugs
import StateMachines

/// Decides when a group gets a full sweep.
///
/// A small group gets one at intervals, and after a replica has returned with the pages that were discarded without it.
/// A large one gets it once it frees a share of what it reads, and otherwise only in every 24th interval.
struct SweepSchedule {
    private static let intervalsOfLargeGroup: Int = 24

    private var next: Instant
    private var intervalCount: Int
    private var reachableReplicas: Int = 0
    private var hasReplicaReturned: Bool = false
    /// The bytes that have looked dead since the last sweep began. They may belong to plain keys beside the group.
    private var remainder: Int = 0

    /// Creates a schedule. Groups with different places have their turns in different intervals.
    init(first: Instant, place: Int) { (next, intervalCount) = (first, place) }

    /// Notes that a replica has restarted or is new, or that this node has become the runner.
    mutating func noteMove() { hasReplicaReturned = true }

    /// Returns whether a sweep has to begin.
    mutating func takeSweep(after inspection: GroupInspection, every interval: Duration, at now: Instant) -> Bool {
        if inspection.reachableReplicas > reachableReplicas { hasReplicaReturned = true }
        reachableReplicas = inspection.reachableReplicas
        if PlantedBug.returnBringsNoSweep.isPlanted { hasReplicaReturned = false }
        // If the group has been emptied meanwhile, this waits until repair brings one of those pages.
        let followsReturn = inspection.hasPages && exchange(&hasReplicaReturned, with: false)
        let isNewInterval = next <= now
        if isNewInterval { (next, intervalCount) = (now.advanced(by: interval), intervalCount + 1) }
        guard inspection.hasHead, let bulk = inspection.bulk else {
            remainder = 0
            return followsReturn || isNewInterval && (inspection.hasHead || inspection.hasPages)
        }
        return takeSweep(of: bulk) || isNewInterval && intervalCount.isMultiple(of: Self.intervalsOfLargeGroup)
    }

    private mutating func takeSweep(of bulk: GroupInspection.Bulk) -> Bool {
        guard let dead = bulk.deadBytes, !PlantedBug.deadPagesAreNotWeighed.isPlanted else { return false }
        let isDue = dead - remainder > bulk.sweepBytes
        remainder = isDue ? dead : min(remainder, dead)
        return isDue
    }
}
