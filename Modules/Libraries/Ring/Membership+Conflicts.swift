import PlantedBugs
import StateMachines

/// An operator's change that does not take effect, because of another one that was applied at the same time.
public enum MembershipConflict: Hashable, Sendable {
    /// The member stays, because too few members or zones would remain. It leaves once there are enough.
    case leaveHeldBack(NodeID)
    /// The member is leaving instead of removed, because most holders of some partitions should be removed. It is
    /// removed once enough other members hold each of them.
    case removalHeldBack(NodeID)
    /// The member was to take the place of another, which a third one has taken. It has a share of its own instead.
    case seatTaken(NodeID, wanted: NodeID, by: NodeID)
}

extension Membership {
    /// The changes that do not take effect, in the order of the members. A function of the records, so all nodes agree
    /// on them. O(members × log members).
    public var conflicts: [MembershipConflict] {
        records.compactMap { record in
            if record.isHeldBack {
                return record.directive.kind == .remove ? .removalHeldBack(record.id) : .leaveHeldBack(record.id)
            }
            guard record.effectiveState.isPlaced, let wanted = record.directive.predecessor,
                let winner = self[wanted]?.directive.replacement, winner != record.id
            else { return nil }
            return .seatTaken(record.id, wanted: wanted, by: winner)
        }
    }

    /// Returns the indices of the records whose departures are held back. O(records) if none has a safeguard.
    static func heldBack(among records: [Member]) -> [Int] {
        let guarded = records.indices.filter { records[$0].directive.safeguard.value != .unconditional }
        return neededOwners(of: guarded, among: records) + lastHolders(of: guarded, among: records)
            + quorumHolders(of: guarded, among: records)
    }

    /// Returns as few leaving members as are needed to keep the copies and zones.
    ///
    /// The choice does not depend on what they hold. Otherwise it would change while partitions move.
    private static func neededOwners(of guarded: [Int], among records: [Member]) -> [Int] {
        if PlantedBug.concurrentLeavesAllApply.isPlanted { return [] }
        func safeguard(_ index: Int) -> Safeguard { records[index].directive.safeguard.value }
        // A member with a replacement has given up its seat.
        let leaving = guarded.filter { index in
            let record = records[index]
            return record.directive.kind == .leave && record.directive.replacement == nil
                && record.stateIfStaying.isPlaced
        }.sorted { (safeguard($1), $0) < (safeguard($0), $1) }
        guard !leaving.isEmpty else { return [] }

        let staying = records.filter { $0.directive.kind == .none && $0.stateIfStaying.isPlaced }
        var zones = Set(staying.map(\.effectiveZone))
        var needed: [Int] = []
        // Zones come first, because a member that stays for its zone also counts as a member.
        for index in leaving where zones.count < safeguard(index).zones {
            if zones.insert(records[index].effectiveZone).inserted { needed.append(index) }
        }
        for index in leaving where staying.count + needed.count < safeguard(index).members && !needed.contains(index) {
            needed.append(index)
        }
        return needed
    }

    /// Returns the members that should be removed, but hold a partition that no remaining member holds.
    private static func lastHolders(of guarded: [Int], among records: [Member]) -> [Int] {
        if PlantedBug.concurrentRemovalsLoseLastCopy.isPlanted { return [] }
        let removed = guarded.filter { records[$0].directive.kind == .remove }
        guard let first = removed.first else { return [] }
        var held = PartitionSet.none(of: records[first].holdings.capacity)
        for record in records where record.directive.kind != .remove {
            held.formUnion(record.holdings)
        }
        return removed.filter { !records[$0].holdings.subtracting(held).isEmpty }
    }

    /// Returns the members that should be removed, but hold a partition of which too few other holders remain to have
    /// every acknowledged write.
    private static func quorumHolders(of guarded: [Int], among records: [Member]) -> [Int] {
        if PlantedBug.concurrentRemovalsLoseQuorum.isPlanted { return [] }
        if PlantedBug.concurrentRemovalsLoseLastCopy.isPlanted { return [] }
        func needed(_ index: Int) -> Int { records[index].directive.safeguard.value.holders ?? 0 }
        let removed: [Int] = guarded.filter { records[$0].directive.kind == .remove && needed($0) > 1 }
        guard let first = removed.first, let most = removed.map(needed).max() else { return [] }
        let remaining: [Member] = records.filter { $0.directive.kind != .remove }
        // At each index, the partitions with more remaining holders than that.
        var held: [PartitionSet] = Array(repeating: .none(of: records[first].holdings.capacity), count: most)
        for record in remaining {
            for count in (1..<most).reversed() { held[count].formUnion(held[count - 1].intersection(record.holdings)) }
            held[0].formUnion(record.holdings)
        }
        let found: [Int] = removed.filter { !records[$0].holdings.subtracting(held[needed($0) - 1]).isEmpty }
        return found.isEmpty || Capabilities.guardedQuorums.refusal(by: remaining) == nil ? found : []
    }
}
