/// The growth, splitting and joining of leaves.
///
/// Leaves grow and shrink by 4 entries. They are split at 64, or left full if entries are inserted in order, as at a
/// start from a checkpoint.
extension TokenTree {
    static let leafCapacity = 64
    /// Two neighbours are joined if they have no more entries together.
    private static let joinLimit = 48

    mutating func insert(_ entry: Entry, at position: Position) {
        var position = position
        var leaf = leaves[position]
        if leaf.count == leaf.block.capacity {
            if leaf.count == Self.leafCapacity { split(&position) } else { resize(at: position, for: leaf.count + 1) }
            leaf = leaves[position]
        }
        entries.insert(entry, at: position.entry, among: leaf.count, in: leaf.block)
        leaf.count += 1
        if position.entry == 0 { leaf.first = entry.token }
        leaves[position] = leaf
    }

    /// Removes an entry, and gives up the room that its leaf no longer needs.
    mutating func remove(at position: Position) -> Entry {
        var leaf = leaves[position]
        let entry = entries.remove(at: position.entry, among: leaf.count, in: leaf.block)
        leaf.count -= 1
        leaves[position] = leaf
        if leaf.count <= Self.leafCapacity / 2, removeOrJoin(at: position) { return entry }
        if entries.isTooLarge(leaf.block, for: leaf.count) { resize(at: position, for: leaf.count) }
        return entry
    }

    /// Removes a leaf if it is empty, or joins it with a small neighbour. Returns whether it has.
    private mutating func removeOrJoin(at position: Position) -> Bool {
        let count = leaves[position].count
        let (previous, next) = (leaves.leaf(before: position), leaves.leaf(after: position))
        if count == 0, previous != nil || next != nil {
            removeLeaf(at: position)
        } else if let next, count + leaves[next].count <= Self.joinLimit {
            join(position, with: next)
        } else if let previous, count + leaves[previous].count <= Self.joinLimit {
            join(previous, with: position)
        } else {
            return false
        }
        return true
    }

    /// Splits a full leaf, and updates the position, whose leaf then has room.
    private mutating func split(_ position: inout Position) {
        let full = leaves[position]
        if position.entry == full.count, leaves.leaf(after: position) == nil {
            let last = entries[full.block][full.count - 1].token
            position = leaves.insert(TreeNode(first: last, block: entries.allocate(for: 1), count: 0), after: position)
            return
        }
        let (half, entry) = (full.count / 2, position.entry)
        let lower = entries.copy(0..<half, of: full.block, capacity: entry > half ? half : half + 1)
        let upper = entries.copy(half..<full.count, of: full.block, capacity: entry > half ? half + 1 : half)
        leaves[position] = TreeNode(first: full.first, block: lower, count: half)
        let added = TreeNode(first: entries[upper].pointee.token, block: upper, count: half)
        position = leaves.insert(added, after: position)
        // The new leaf is in the branch of the old one.
        if entry > half {
            position.entry = entry - half
        } else {
            (position.leaf, position.entry) = (position.leaf - 1, entry)
        }
        free(full.block)
    }

    private mutating func join(_ position: Position, with next: Position) {
        resize(at: position, for: leaves[position].count + leaves[next].count)
        let (lower, upper) = (leaves[position], leaves[next])
        (entries[lower.block] + lower.count).initialize(from: entries[upper.block], count: upper.count)
        leaves[position].count += upper.count
        removeLeaf(at: next)
    }

    private mutating func removeLeaf(at position: Position) {
        let leaf = leaves.remove(at: position)
        free(leaf.block)
    }

    private mutating func resize(at position: Position, for capacity: Int) {
        let old = leaves[position]
        leaves[position].block = entries.copy(0..<old.count, of: old.block, capacity: capacity)
        free(old.block)
    }

    /// Frees a block that no leaf has any more, and updates the leaf whose entries take its place. No leaf may be
    /// empty.
    private mutating func free(_ block: PackedBlock) {
        guard let moved = entries.free(block) else { return }
        var search = InterpolationSearch(for: entries[block].pointee.token)
        var position = leaves.descend(&search)
        while leaves[position].block != moved {
            guard let next = leaves.leaf(after: position) else { preconditionFailure("no leaf has \(moved)") }
            position = next
        }
        leaves[position].block = block
    }
}
