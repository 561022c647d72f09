import Causality
import PlantedBugs

/// Read repair: after the reply, the merged object is sent to the replicas that are still stale.
extension GetCoordination {
    /// Returns the owners and holders that answered with less than the merged object, and were not sent the result.
    func replicasToRepair() -> PositionSet {
        // Only a strict read fixes a `result`. If nothing newer has arrived since, it knows which replicas have that.
        let stale = result == nil || hasNews ? staleReplicas() : (answered & map.replicas) - informed - sent
        return merged == nil ? stale : stale | (damaged - informed)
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
