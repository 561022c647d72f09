import Causality
import PlantedBugs

/// Read repair: after the reply, the merged object is sent to the replicas that are still stale.
extension GetCoordination {
    /// Returns the owners and holders that answered with less than the merged object, and were not sent the result.
    func replicasToRepair() -> PositionSet {
        let toRebuild = merged == nil ? [] : damaged - informed
        guard result != nil, !hasNews else { return staleReplicas() | toRebuild }
        // A strict read has fixed its `result`, and nothing newer has arrived since. So it knows who has that.
        return ((answered & map.replicas) - informed - sent) | toRebuild
    }

    /// Returns the owners and holders that answered with less than the merged object.
    package func staleReplicas() -> PositionSet {
        guard let merged else { return [] }
        var stale = PositionSet()
        for (position, object) in copies where map.replicas.contains(position) {
            if object.map({ !$0.covers(merged) }) ?? true {
                stale.insert(position)
                if PlantedBug.readRepairMendsOne.isPlanted { break }
            }
        }
        return stale
    }
}
