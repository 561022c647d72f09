/// The growth, splitting and joining of leaves and branches.
extension TokenIndex {
    static let leafCapacity = 64
    static let branchCapacity = 256
    private static let growth = 8

    mutating func insert(_ entry: Entry, at position: Position) {
        var position = position
        if branches[position.branch].leaves[position.leaf].count == Self.leafCapacity {
            split(&position)
        }
        Self.insert(entry, at: position.entry, in: &branches[position.branch].leaves[position.leaf].entries)
        guard position.entry == 0 else { return }
        branches[position.branch].leaves[position.leaf].first = entry.token
        if position.leaf == 0 { branches[position.branch].first = entry.token }
    }

    private static func insert(_ entry: Entry, at index: Int, in entries: inout [Entry]) {
        if entries.count == entries.capacity {
            // Grow explicitly: arrays double their capacity, which would leave half of the index empty.
            entries.reserveCapacity(min(entries.count + growth, leafCapacity))
        }
        entries.insert(entry, at: index)
    }

    /// Splits a full leaf, and updates the position.
    private mutating func split(_ position: inout Position) {
        let isLast =
            position.branch == branches.count - 1
            && position.leaf == branches[position.branch].leaves.count - 1
        let cut = isLast && position.entry == Self.leafCapacity ? Self.leafCapacity : Self.leafCapacity / 2
        let entries = branches[position.branch].leaves[position.leaf].entries
        let upper = Leaf(first: entries[min(cut, entries.count - 1)].token, entries: Array(entries[cut...]))
        if cut < Self.leafCapacity {
            branches[position.branch].leaves[position.leaf].entries = Array(entries[..<cut])
        }
        branches[position.branch].leaves.insert(upper, at: position.leaf + 1)
        if position.entry > cut || cut == Self.leafCapacity {
            position.leaf += 1
            position.entry -= cut
        }
        if branches[position.branch].leaves.count > Self.branchCapacity {
            splitBranch(&position)
        }
    }

    private mutating func splitBranch(_ position: inout Position) {
        let leaves = branches[position.branch].leaves
        let isLast = position.branch == branches.count - 1 && position.leaf == leaves.count - 1
        let cut = isLast ? leaves.count - 1 : leaves.count / 2
        branches[position.branch].leaves = Array(leaves[..<cut])
        branches.insert(Branch(first: leaves[cut].first, leaves: Array(leaves[cut...])), at: position.branch + 1)
        if position.leaf >= cut {
            position.branch += 1
            position.leaf -= cut
        }
    }

    /// Removes a leaf that is empty, or joins it with the next one if both together fill at most half a leaf.
    mutating func rebalance(at position: Position) {
        let count = branches[position.branch].leaves[position.leaf].count
        if count == 0 {
            removeLeaf(position.leaf, of: position.branch)
            return
        }
        let next = position.leaf + 1
        guard count < Self.leafCapacity / 4, next < branches[position.branch].leaves.count else { return }
        let neighbors = branches[position.branch].leaves[next].entries
        guard count + neighbors.count <= Self.leafCapacity / 2 else { return }
        branches[position.branch].leaves[position.leaf].entries.append(contentsOf: neighbors)
        removeLeaf(next, of: position.branch)
    }

    private mutating func removeLeaf(_ leaf: Int, of branch: Int) {
        if branches[branch].leaves.count > 1 {
            branches[branch].leaves.remove(at: leaf)
            branches[branch].first = branches[branch].leaves[0].first
        } else if branches.count > 1 {
            branches.remove(at: branch)
        }
    }
}
