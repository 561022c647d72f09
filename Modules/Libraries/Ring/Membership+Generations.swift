import PlantedBugs
import StateMachines

/// How the records of former members are dropped, without a clock, and so that no node can bring them back.
///
/// Each member joins in a *generation*. A membership counts as complete for all generations before its last two: a
/// member of those that it does not have is *forgotten*, and merging drops it from other memberships too. So each ID
/// goes from unknown to present to forgotten, and merging takes the later of these. This is an observed-remove set
/// without tombstones (Bieniusa and others, 2012), with one number in place of the version vector.
extension Membership {
    /// The number of members that join in a generation at least, and of former members that make a new one begin.
    public static let generationSize = 64

    /// Adds the record of a node that joins, and drops those of members that are long gone. Returns `false`, and
    /// changes nothing, if there is no room. O(members), or O(members²) if a generation begins.
    @discardableResult
    public mutating func enroll(_ member: Member) -> Bool {
        var record = member
        record.generation = nextGeneration
        record.directive.role = role
        if choosesBalancedTables { record.chooseBalancedTables() }
        var next = self
        if record.generation > generation {
            next = Membership(Self.withoutFormerMembers(records, before: record.generation - 1))
        }
        guard next.merge(record) else { return false }
        self = next
        return true
    }

    /// Returns whether the record of a member was dropped. The member then counts as removed.
    public func hasForgotten(_ member: Member) -> Bool {
        if PlantedBug.forgottenMemberReturns.isPlanted { return false }
        return member.generation < horizon && self[member.id] == nil
    }

    /// Returns whether a member was removed, according to this membership and those of other nodes together.
    public func hasRemoved(_ id: NodeID, consulting others: [Membership]) -> Bool {
        var merged = self
        for other in others {
            merged.merge(other)
        }
        return self[id] != nil && (merged[id]?.effectiveState ?? .removed) == .removed
    }

    /// The first generation that may have members which are unknown here.
    var horizon: UInt16 { max(generation, 1) - 1 }

    private var nextGeneration: UInt16 {
        guard generation < .max - 1 else { return generation }
        // Without room, no node could join to end this generation and the next.
        if isFull { return generation + 2 }
        let isOver =
            records.count { $0.generation == generation } >= Self.generationSize
            && records.count { !$0.effectiveState.isInRing } >= Self.generationSize
        return isOver ? generation + 1 : generation
    }

    /// Returns the records without former members of earlier generations, except those that a seat depends on or
    /// that remember a loss. Of a chain of replacements, only the first member is needed, if it names the last one.
    private static func withoutFormerMembers(_ records: [Member], before horizon: UInt16) -> [Member] {
        let seats = Seats(records)
        // A departure can be cancelled, and the member then needs its seat again.
        var spared: Set<NodeID> = Set(
            records.filter { $0.effectiveState.isInRing && !$0.effectiveState.isPlaced }.map(\.id))
        while let next = records.first(where: {
            $0.directive.replacement.map(spared.contains) == true && !spared.contains($0.id)
        }) {
            spared.insert(next.id)
        }
        spared.subtract(records.compactMap(\.directive.replacement))
        var kept = records
        for record in records where record.generation < horizon && !record.effectiveState.isInRing {
            guard !spared.contains(record.id), record.directive.loss.partitions == nil,
                let index = kept.firstIndex(where: { $0.id == record.id })
            else {
                continue
            }
            var rest = kept
            let dropped = rest.remove(at: index).directive
            for index in rest.indices
            where rest[index].directive.replacement == record.id && !rest[index].effectiveState.isInRing {
                rest[index].directive.skipReplacement(with: dropped)
            }
            if Seats(rest) == seats || PlantedBug.forgettingVacatesSeats.isPlanted { kept = rest }
        }
        return kept
    }
}
