/// The records of one space in the order of (token, sequence): a B+tree with three flat levels.
///
/// In a large index, a search mostly waits for cache misses. Tokens are hashes, so each level is searched from where
/// the token should be (``InterpolationSearch``), and what the search needs next lies beside the token.
///
/// Leaves grow by 8 entries, to save memory. They are split at 64, or left full if entries are inserted in order, as at
/// a start from a checkpoint. Entries with equal tokens are next to each other in the order of their sequence numbers,
/// and may extend over several leaves.
struct TokenIndex: ~Copyable {
    struct Entry {
        // In two halves, since a field of 64 bits would pad the entry from 36 to 40 bytes.
        private let tokenHigh: UInt32
        private let tokenLow: UInt32
        var slot: Slot

        init(_ token: UInt64, _ slot: Slot) {
            tokenHigh = UInt32(truncatingIfNeeded: token >> 32)
            tokenLow = UInt32(truncatingIfNeeded: token)
            self.slot = slot
        }

        var token: UInt64 { UInt64(tokenHigh) << 32 | UInt64(tokenLow) }
    }

    struct Leaf {
        /// A token that is not above its first one, and not below the last one of the previous leaf.
        var first: UInt64
        var entries: [Entry] {
            didSet { count = entries.count }
        }
        /// The number of entries. With this copy, a search need not wait for the start of the array to be loaded.
        private(set) var count: Int

        init(first: UInt64, entries: [Entry]) {
            self.first = first
            self.entries = entries
            count = entries.count
        }
    }

    struct Branch {
        /// The same as that of its first leaf.
        var first: UInt64
        var leaves: [Leaf] {
            didSet { count = leaves.count }
        }
        /// The number of leaves, for the same reason as in a leaf.
        private(set) var count: Int

        init(first: UInt64, leaves: [Leaf]) {
            self.first = first
            self.leaves = leaves
            count = leaves.count
        }
    }

    /// A position in the index. It is valid until the next change.
    struct Position: Equatable {
        var branch: Int
        var leaf: Int
        var entry: Int
    }

    var branches = [Branch(first: 0, leaves: [Leaf(first: 0, entries: [])])]
    /// The number and size of the records with a value.
    private(set) var usage = SpaceUsage()
    /// The number of drops that are still needed.
    private(set) var dropCount = 0
    /// The summaries of the partitions, once they were asked for.
    var summaries: PartitionSummaries?

    /// Returns the position of the first entry whose token is not below this one. O(log n).
    func lowerBound(_ token: UInt64) -> Position {
        normalized(search(token))
    }

    /// Returns the entry at a position, or `nil` at the end.
    func entry(at position: Position) -> Entry? {
        // Access the arrays in place: a local copy of the leaf would retain it.
        guard position.entry < branches[position.branch].leaves[position.leaf].count else { return nil }
        return branches[position.branch].leaves[position.leaf].entries[position.entry]
    }

    /// Returns the position after this one.
    func position(after position: Position) -> Position {
        normalized(Position(branch: position.branch, leaf: position.leaf, entry: position.entry + 1))
    }

    /// Passes every slot of a token to `body`, in the order of their sequence numbers.
    func forEachSlot(of token: UInt64, _ body: (Slot) -> Void) {
        var position = lowerBound(token)
        while let entry = entry(at: position), entry.token == token {
            body(entry.slot)
            position = self.position(after: position)
        }
    }

    /// Returns the position of a record, or `nil` if there is none.
    func position(of token: UInt64, sequence: UInt64) -> Position? {
        var position = lowerBound(token)
        while let entry = entry(at: position), entry.token == token {
            if entry.slot.sequence == sequence { return position }
            position = self.position(after: position)
        }
        return nil
    }

    /// Returns the slot of a record, or `nil` if there is none.
    func slot(of token: UInt64, sequence: UInt64) -> Slot? {
        position(of: token, sequence: sequence).flatMap { entry(at: $0)?.slot }
    }

    /// Passes the entries after a cursor and up to a token to `body`, until that returns `false`.
    func walk(
        from token: UInt64, after cursor: ScanCursor?, through last: UInt64,
        _ body: (_ token: UInt64, _ slot: Slot) -> Bool
    ) {
        var position = lowerBound(max(token, cursor?.token ?? 0))
        while entry(at: position) != nil {
            let entries = branches[position.branch].leaves[position.leaf].entries
            for entry in entries[position.entry...] {
                guard entry.token <= last else { return }
                let isSeen = cursor.map { entry.token == $0.token && entry.slot.sequence <= $0.sequence } ?? false
                if !isSeen, !body(entry.token, entry.slot) { return }
            }
            position.entry = entries.count
            position = normalized(position)
        }
    }

    /// Adds a record. There must not be one with this token and sequence number. O(log n).
    mutating func insert(_ token: UInt64, _ slot: Slot) {
        insert(Entry(token, slot), at: insertionPoint(token, sequence: slot.sequence))
        account(for: slot, of: token, sign: 1)
    }

    /// Replaces a slot by one with the same sequence number.
    mutating func replace(at position: Position, with slot: Slot) {
        let old = branches[position.branch].leaves[position.leaf].entries[position.entry]
        account(for: old.slot, of: old.token, sign: -1)
        branches[position.branch].leaves[position.leaf].entries[position.entry].slot = slot
        account(for: slot, of: old.token, sign: 1)
    }

    /// Removes a record and returns its slot, or `nil` if there is none. O(log n).
    @discardableResult
    mutating func remove(_ token: UInt64, sequence: UInt64) -> Slot? {
        guard let position = position(of: token, sequence: sequence) else { return nil }
        let slot = branches[position.branch].leaves[position.leaf].entries.remove(at: position.entry).slot
        account(for: slot, of: token, sign: -1)
        rebalance(at: position)
        return slot
    }

    private mutating func account(for slot: Slot, of token: UInt64, sign: Int) {
        if slot.isDrop {
            dropCount += sign
        } else {
            usage.count(slot, sign: sign)
            summaries?.count(slot, of: token, sign: sign)
        }
    }
}

// MARK: - Positions

extension TokenIndex {
    /// Returns the position after all entries with lower tokens. It may be the end of a leaf.
    private func search(_ token: UInt64) -> Position {
        // Take the last leaf that begins below the token, because equal tokens may begin at its end.
        var search = InterpolationSearch(for: token)
        let branch = search.descend(among: branches.count) { branches[$0].first }
        let leaf = search.descend(among: branches[branch].count) { branches[branch].leaves[$0].first }
        let entry = search.countBelow(among: branches[branch].leaves[leaf].count) {
            branches[branch].leaves[leaf].entries[$0].token
        }
        return Position(branch: branch, leaf: leaf, entry: entry)
    }

    /// Returns the same position, but the start of the next leaf instead of the end of one.
    private func normalized(_ position: Position) -> Position {
        var position = position
        while position.entry == branches[position.branch].leaves[position.leaf].count {
            if position.leaf + 1 < branches[position.branch].leaves.count {
                position = Position(branch: position.branch, leaf: position.leaf + 1, entry: 0)
            } else if position.branch + 1 < branches.count {
                position = Position(branch: position.branch + 1, leaf: 0, entry: 0)
            } else {
                break
            }
        }
        return position
    }

    /// Returns the position for a new entry: after the entries of its token with lower sequence numbers. Prefers the
    /// end of a leaf to the start of the next one.
    private func insertionPoint(_ token: UInt64, sequence: UInt64) -> Position {
        var position = search(token)
        while let next = entry(at: normalized(position)), next.token == token, next.slot.sequence < sequence {
            position = normalized(position)
            position.entry += 1
        }
        return position
    }
}
