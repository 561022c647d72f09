import PlantedBugs
import StateMachines

/// The seats of the placed members: the IDs that placement hashes instead of the members' own.
///
/// A member that takes the place of another takes over its seat, and so its partitions. Those of all others stay where
/// they are. Normally, the seat of a member is its own ID. If a directive names the member as a replacement, it has the
/// seat of the replaced member instead. If several directives do, the replaced member with the least ID counts. So in a
/// chain of replacements, the last member has the seat of the first.
///
/// Two placed members never have the same seat: each member names at most one replacement, and a placed member names
/// none, so the replacements lead from any seat to at most one placed member. If they lead to a member that is unknown,
/// has left or was removed, or if they form a cycle, the seat is vacant and its partitions go to the others.
struct Seats: Hashable, Sendable {
    /// The seats of the placed members that took the place of another.
    private var inherited: [NodeID: NodeID] = [:]

    /// Computes the seats from all records of a membership, in their order, including those of removed members.
    /// O(members).
    init(_ records: [Member]) {
        // For each replacement, the member with the least ID that names it.
        var predecessors: [NodeID: NodeID] = [:]
        for record in records {
            guard let replacement = record.directive.replacement, predecessors[replacement] == nil else { continue }
            predecessors[replacement] = record.id
        }
        guard !predecessors.isEmpty else { return }
        if PlantedBug.replacementGetsOwnSeat.isPlanted { return }
        for record in records where record.effectiveState.isPlaced {
            if PlantedBug.seatIsTakenByTwo.isPlanted, let wanted = record.directive.predecessor {
                inherited[record.id] = wanted
            }
            // This ends: a cycle of replacements cannot lead to a placed member, because each names only one.
            var seat = record.id
            while let predecessor = predecessors[seat] {
                seat = predecessor
            }
            if seat != record.id {
                inherited[record.id] = seat
            }
        }
    }

    /// The seat of a placed member.
    subscript(member: NodeID) -> NodeID { inherited[member] ?? member }
}
