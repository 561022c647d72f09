/// A leaf or a branch of a ``TokenTree``: the block with its entries or its leaves.
struct TreeNode {
    /// A token that is not above its first one, and not below the last one of the previous node.
    var first: UInt64
    var block: PackedBlock
    private var smallCount: UInt16

    init(first: UInt64, block: PackedBlock, count: Int) {
        self.first = first
        self.block = block
        smallCount = UInt16(count)
    }

    /// The number of elements in its block.
    var count: Int {
        get { Int(smallCount) }
        set { smallCount = UInt16(newValue) }
    }
}

/// The two upper levels of a ``TokenTree``: its leaves in order, in branches of 1 to 256.
struct LeafDirectory: ~Copyable {
    typealias Position = TokenTree.Position

    private static let branchCapacity = 256

    /// Each begins with the same token as its first leaf.
    private(set) var branches: [TreeNode]
    private var leaves = PackedBlocks<TreeNode>(capacityLimit: branchCapacity, step: 32)

    init(_ leaf: TreeNode) {
        branches = [TreeNode(first: leaf.first, block: leaves.allocate(for: 1), count: 1)]
        leaves[branches[0].block].initialize(to: leaf)
    }

    /// The number of bytes that are allocated.
    var byteCount: Int { leaves.byteCount + branches.capacity * MemoryLayout<TreeNode>.stride }

    /// The leaf of a position.
    subscript(position: Position) -> TreeNode {
        @inline(__always) get { address(of: position).pointee }
        @inline(__always) set {
            address(of: position).pointee = newValue
            if position.leaf == 0 { branches[position.branch].first = newValue.first }
        }
    }

    @inline(__always)
    private func address(of position: Position) -> UnsafeMutablePointer<TreeNode> {
        let branch = branches[position.branch]
        precondition(position.leaf >= 0 && position.leaf < branch.count, "there is no such leaf")
        return leaves[branch.block] + position.leaf
    }

    /// Returns the start of the leaf in which a search continues.
    @inline(__always)
    func descend(_ search: inout InterpolationSearch) -> Position {
        let branch = search.descend(among: branches.count) { branches[$0].first }
        let candidates = leaves[branches[branch].block]
        let leaf = search.descend(among: branches[branch].count) { candidates[$0].first }
        return Position(branch: branch, leaf: leaf, entry: 0)
    }

    /// Returns the address at which a search for a token will begin to read leaves.
    func estimatedAddress(of token: UInt64) -> UInt {
        var search = InterpolationSearch(for: token)
        let branch = branches[search.descend(among: branches.count) { branches[$0].first }]
        return UInt(bitPattern: leaves[branch.block] + search.estimate(among: branch.count))
    }

    /// Returns the start of the next leaf, if there is one.
    func leaf(after position: Position) -> Position? {
        if position.leaf + 1 < branches[position.branch].count {
            return Position(branch: position.branch, leaf: position.leaf + 1, entry: 0)
        }
        return position.branch + 1 < branches.count ? Position(branch: position.branch + 1, leaf: 0, entry: 0) : nil
    }

    /// Returns the start of the previous leaf, if there is one.
    func leaf(before position: Position) -> Position? {
        if position.leaf > 0 { return Position(branch: position.branch, leaf: position.leaf - 1, entry: 0) }
        guard position.branch > 0 else { return nil }
        return Position(branch: position.branch - 1, leaf: branches[position.branch - 1].count - 1, entry: 0)
    }

    // MARK: - Changes

    /// Adds a leaf after another one, and returns the position of the new one. Other positions become invalid.
    mutating func insert(_ leaf: TreeNode, after position: Position) -> Position {
        var (branch, index) = (position.branch, position.leaf + 1)
        if branches[branch].count == Self.branchCapacity {
            let (full, half) = (branches[branch], Self.branchCapacity / 2)
            let upper = leaves.copy(half..<full.count, of: full.block, capacity: half)
            branches.insert(TreeNode(first: leaves[upper].pointee.first, block: upper, count: half), at: branch + 1)
            branches[branch].count = half
            resize(branch, for: half)
            if index > half { (branch, index) = (branch + 1, index - half) }
        }
        let count = branches[branch].count
        if count == branches[branch].block.capacity { resize(branch, for: count + 1) }
        leaves.insert(leaf, at: index, among: count, in: branches[branch].block)
        branches[branch].count += 1
        return Position(branch: branch, leaf: index, entry: 0)
    }

    /// Removes a leaf that is not the only one, and returns it. All positions become invalid.
    mutating func remove(at position: Position) -> TreeNode {
        let index = position.branch
        let leaf = leaves.remove(at: position.leaf, among: branches[index].count, in: branches[index].block)
        branches[index].count -= 1
        let branch = branches[index]
        guard branch.count > 0 else {
            removeBranch(index)
            return leaf
        }
        branches[index].first = leaves[branch.block].pointee.first
        if index + 1 < branches.count, branch.count + branches[index + 1].count <= Self.branchCapacity / 2 {
            joinWithNext(index)
        } else if index > 0, branch.count + branches[index - 1].count <= Self.branchCapacity / 2 {
            joinWithNext(index - 1)
        } else if leaves.isTooLarge(branch.block, for: branch.count) {
            resize(index, for: branch.count)
        }
        return leaf
    }

    private mutating func joinWithNext(_ index: Int) {
        resize(index, for: branches[index].count + branches[index + 1].count)
        let (lower, upper) = (branches[index], branches[index + 1])
        (leaves[lower.block] + lower.count).initialize(from: leaves[upper.block], count: upper.count)
        branches[index].count += upper.count
        removeBranch(index + 1)
    }

    private mutating func removeBranch(_ index: Int) {
        let branch = branches.remove(at: index)
        free(branch.block)
    }

    private mutating func resize(_ index: Int, for capacity: Int) {
        let old = branches[index]
        branches[index].block = leaves.copy(0..<old.count, of: old.block, capacity: capacity)
        free(old.block)
    }

    /// Frees a block that no branch has any more, and updates the branch whose leaves take its place. O(branches).
    private mutating func free(_ block: PackedBlock) {
        guard let moved = leaves.free(block) else { return }
        guard let index = branches.firstIndex(where: { $0.block == moved }) else {
            preconditionFailure("no branch has \(moved)")
        }
        branches[index].block = block
    }
}
