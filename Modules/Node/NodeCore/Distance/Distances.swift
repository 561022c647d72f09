import StateMachines

/// How far the members are, as a view has it (<doc:NearMembers>). Both parts are empty within one site.
struct Distances: Equatable, Sendable {
    /// This node's round trips to the peers that are not near, in nanoseconds. Never iterated.
    var roundTrips: [NodeID: Int64] = [:]
    /// The members that are far from most others, in the order of their IDs. All nodes agree on them.
    var far: [NodeID] = []

    func roundTrip(to node: NodeID) -> Int64 { roundTrips.isEmpty ? 0 : roundTrips[node] ?? 0 }

    func isFar(_ node: NodeID) -> Bool { !far.isEmpty && far.contains(node) }
}
