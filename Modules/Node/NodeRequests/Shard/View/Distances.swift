import StateMachines

/// How far the members are, as a view has it (NearMembers.md of `NodeControl`). All parts are empty within one
/// site.
package struct Distances: Equatable, Sendable {
    /// A member that is about to count as far, or to cease to.
    ///
    /// Some keys get another coordinator then. No node begins a write of these during the pause, so the earlier
    /// coordinator's last writes reach the next one before its first.
    package struct Change: Equatable, Sendable {
        package let node: NodeID
        /// On this node's clock. The change counts from its end.
        package let pause: Range<Instant>

        package init(node: NodeID, pause: Range<Instant>) {
            self.node = node
            self.pause = pause
        }
    }

    /// This node's round trips to the peers that are not near, in nanoseconds. Never iterated.
    package var roundTrips: [NodeID: Int64] = [:]
    /// The members that are far from most others before the ``changes``, in the order of their IDs.
    package var far: [NodeID]
    package var changes: [Change]

    package init(far: [NodeID] = [], changes: [Change] = []) {
        self.far = far
        self.changes = changes
    }

    package func roundTrip(to node: NodeID) -> Int64 { roundTrips.isEmpty ? 0 : roundTrips[node] ?? 0 }

    /// Returns whether a member is far at a time, or else before the ``changes``.
    package func isFar(_ node: NodeID, at time: Instant?) -> Bool {
        let wasFar: Bool = !far.isEmpty && far.contains(node)
        guard !changes.isEmpty, let time else { return wasFar }
        return wasFar != changes.contains { $0.node == node && $0.pause.upperBound <= time }
    }
}
