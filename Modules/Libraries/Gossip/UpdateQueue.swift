import StateMachines

/// The updates that are still to be disseminated: at most one per member, those sent least often first.
///
/// Among updates that were sent equally often the newest goes first, because older ones have had more time to arrive by
/// another path. The updates themselves stay in place; only their small entries in the order are moved.
struct UpdateQueue {
    /// The position of an update in the order, with what the order depends on.
    private struct Entry {
        var sent: Int
        let number: UInt64
        let byteCount: Int
        /// The index of the update in ``updates``.
        let updateIndex: Int

        static func precedes(_ left: Entry, _ right: Entry) -> Bool {
            left.sent != right.sent ? left.sent < right.sent : left.number > right.number
        }
    }

    /// The number of updates that may be skipped because they do not fit.
    private static let lookahead = 64

    /// The entries in the order in which the updates are sent.
    private var entries: [Entry] = []
    private var updates: [GossipUpdate?] = []
    private var free: [Int] = []
    /// The index of each member's update.
    private var updateIndices = NodeIndex()
    private var nextNumber: UInt64 = 0
    /// The entries that are being sent; empty between calls, and kept for its capacity.
    private var selected: [Entry] = []

    var isEmpty: Bool { entries.isEmpty }
    var count: Int { entries.count }

    /// Returns whether there is an update about this member. O(1).
    func contains(_ id: NodeID) -> Bool {
        updateIndices[id] != nil
    }

    /// Inserts an update, replacing an older one about the same member. O(n).
    mutating func insert(_ update: GossipUpdate) {
        remove(update.member.id)
        nextNumber += 1
        let updateIndex: Int
        if let unused = free.popLast() {
            updateIndex = unused
            updates[updateIndex] = update
        } else {
            updateIndex = updates.count
            updates.append(update)
        }
        updateIndices.set(updateIndex, for: update.member.id)
        // The newest update that was never sent goes first.
        entries.insert(
            Entry(sent: 0, number: nextNumber, byteCount: update.encodedByteCount, updateIndex: updateIndex), at: 0)
    }

    /// Removes the update about this member, if there is one. O(n).
    mutating func remove(_ id: NodeID) {
        guard let updateIndex = updateIndices.remove(id),
            let index = entries.firstIndex(where: { $0.updateIndex == updateIndex })
        else { return }
        entries.remove(at: index)
        updates[updateIndex] = nil
        free.append(updateIndex)
    }

    mutating func removeAll() {
        self = UpdateQueue()
    }

    /// Appends to `updates` what fits into `byteCount` bytes, except the update about `excluded`. Updates that have now
    /// been sent `sentLimit` times are removed. O(n).
    mutating func take(
        into updates: inout [GossipUpdate], byteCount: Int, countLimit: Int, sentLimit: Int, excluding excluded: NodeID?
    ) {
        guard !isEmpty else { return }
        choose(
            byteCount: byteCount, countLimit: countLimit - updates.count,
            excluding: excluded.flatMap { updateIndices[$0] })
        updates.reserveCapacity(updates.count + selected.count)
        var kept = 0
        for index in selected.indices {
            let entry = selected[index]
            if entry.sent + 1 < sentLimit {
                if let update = self.updates[entry.updateIndex] {
                    updates.append(update)
                }
                selected[kept] = entry
                selected[kept].sent += 1
                kept += 1
            } else if let update = self.updates[entry.updateIndex].take() {
                updateIndices.remove(update.member.id)
                free.append(entry.updateIndex)
                updates.append(update)
            }
        }
        selected.removeSubrange(kept...)
        mergeSelected()
    }

    /// Moves the entries of the updates that fit from ``entries`` to ``selected``, in order.
    private mutating func choose(byteCount: Int, countLimit: Int, excluding excluded: Int?) {
        var room = byteCount
        var passed = 0
        var index = 0
        while index < entries.count, selected.count < countLimit, passed < Self.lookahead {
            let entry = entries[index]
            if entry.byteCount <= room, entry.updateIndex != excluded {
                room -= entry.byteCount
                selected.append(entry)
            } else {
                entries[passed] = entry
                passed += 1
            }
            index += 1
        }
        entries.removeSubrange(passed..<index)
    }

    /// Merges ``selected`` back into ``entries``, from the end. Its entries were all sent once more, so they are still
    /// in order.
    private mutating func mergeSelected() {
        var rest = entries.count - 1
        var destination = rest + selected.count
        entries.append(contentsOf: selected)
        while let entry = selected.last {
            if rest >= 0, Entry.precedes(entry, entries[rest]) {
                entries[destination] = entries[rest]
                rest -= 1
            } else {
                entries[destination] = entry
                selected.removeLast()
            }
            destination -= 1
        }
    }
}
