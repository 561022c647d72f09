import Coordinator
import PlantedBugs
import StateMachines

/// The choice of the node that coordinates a write.
extension RequestShard {
    /// Returns the position of the coordinator for a write: the first holder that is not far, sick or marked as silent,
    /// or else a far, a silent or a sick one, in this order. If no holder is left, it is another owner or, for a sloppy
    /// write, a fallback. The plan gets its fallbacks when they are needed.
    ///
    /// This node is not preferred. All nodes choose in the same order, so that concurrent writes of a key usually have
    /// the same coordinator.
    func chooseCoordinator(
        of plan: inout ReplicaPlan, besides tried: PositionSet, isSloppy: Bool, at now: Instant
    ) -> Int? {
        let silent = positions(ofSilentNodesIn: plan, at: now)
        let sick: PositionSet = PlantedBug.sickMemberCoordinates.isPlanted ? [] : plan.passedOver
        let far: PositionSet = PlantedBug.farMemberCoordinates.isPlanted ? [] : plan.far
        if let holder = plan.map.coordinatingHolder(besides: tried | silent | sick | far)
            ?? plan.map.coordinatingHolder(besides: tried | silent | sick)
            ?? plan.map.coordinatingHolder(besides: tried | sick)
            ?? plan.map.coordinatingHolder(besides: tried | silent)
            ?? plan.map.coordinatingHolder(besides: tried)
        {
            return holder
        }
        if plan.map.coordinator(besides: tried, isSloppy: false) == nil { plan.addFallbacks(down: down) }
        let avoided: PositionSet = positions(ofSilentNodesIn: plan, at: now) | plan.passedOver
        return plan.map.coordinator(besides: tried | avoided, isSloppy: isSloppy)
            ?? plan.map.coordinator(besides: tried, isSloppy: isSloppy)
    }

    private func positions(ofSilentNodesIn plan: ReplicaPlan, at now: Instant) -> PositionSet {
        guard clocks.hasSilent || isStopping else { return [] }
        // A node that is stopping rejects the writes of others, so its own follow these to the next coordinator.
        return (plan.map.replicas | plan.map.fallbacks).filter {
            plan.node(at: $0) == view.own ? isStopping : clocks.isSilent(plan.node(at: $0), at: now)
        }
        .reduce(into: PositionSet()) { $0.insert($1) }
    }
}
