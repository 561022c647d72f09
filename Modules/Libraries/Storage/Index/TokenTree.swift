/// Entries in the order of (token, sequence): a B+tree with three flat levels.
///
/// In a large tree, a search mostly waits for cache misses. Tokens are hashes, so each level is searched from where the
/// token should be (``InterpolationSearch``), and what the search needs next lies beside the token.
///
/// Entries with equal tokens are next to each other in the order of their sequence numbers, and may extend over several
/// leaves. A leaf is only empty if the tree is.
struct TokenTree: ~Copyable {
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
        /// The cursor after this entry.
        var cursor: ScanCursor { ScanCursor(token: token, sequence: slot.sequence) }

        /// Returns whether the entry is later than a cursor. Every entry is later than `nil`.
        func follows(_ cursor: ScanCursor?) -> Bool {
            cursor.map { (token, slot.sequence) > ($0.token, $0.sequence) } ?? true
        }
    }

    /// A position in the tree. It is valid until the next change.
    struct Position: Equatable {
        var branch: Int
        var leaf: Int
        var entry: Int
    }

    var leaves: LeafDirectory
    var entries: PackedBlocks<Entry>

    init() {
        var entries = PackedBlocks<Entry>(capacityLimit: Self.leafCapacity, step: 4)
        leaves = LeafDirectory(TreeNode(first: 0, block: entries.allocate(for: 1), count: 0))
        self.entries = entries
    }

    /// The number of bytes that are allocated.
    var byteCount: Int { leaves.byteCount + entries.byteCount }

    /// Returns the entry at a position, or `nil` at the end.
    @inline(__always)
    func entry(at position: Position) -> Entry? {
        let leaf = leaves[position]
        return position.entry < leaf.count ? entries[leaf.block][position.entry] : nil
    }

    /// Returns the position after this one.
    func position(after position: Position) -> Position {
        let next = Position(branch: position.branch, leaf: position.leaf, entry: position.entry + 1)
        return next.entry < leaves[position].count ? next : leaves.leaf(after: position) ?? next
    }

    /// Returns the position of the first entry that follows a cursor.
    func position(following cursor: ScanCursor?) -> Position {
        walk(from: search(cursor?.token ?? 0)) { !$0.follows(cursor) }
    }

    /// Returns the position of an entry, or `nil` if there is none.
    func position(of token: UInt64, sequence: UInt64) -> Position? {
        var isFound = false
        let position = walk(from: search(token)) { entry in
            isFound = entry.token == token && entry.slot.sequence == sequence
            return entry.token == token && !isFound
        }
        return isFound ? position : nil
    }

    /// Passes the entries from a position on to `body`, until that returns `false`. Returns the position of that entry,
    /// or the end.
    @inline(__always)
    @discardableResult
    func walk(from position: Position, _ body: (Entry) -> Bool) -> Position {
        var position = position
        while true {
            let leaf = leaves[position]
            let start = entries[leaf.block]
            while position.entry < leaf.count {
                guard body(start[position.entry]) else { return position }
                position.entry += 1
            }
            guard let next = leaves.leaf(after: position) else { return position }
            position = next
        }
    }

    /// Adds an entry. There must not be one with its token and sequence number. O(log n).
    mutating func insert(_ entry: Entry) {
        // Between two leaves, the end of the first is preferred, unless entries with this token follow.
        let start = search(entry.token)
        var isShared = false
        let after = walk(from: start) { other in
            guard other.token == entry.token, other.slot.sequence < entry.slot.sequence else { return false }
            isShared = true
            return true
        }
        insert(entry, at: isShared ? after : start)
    }

    /// Replaces a slot by one that has the same place in the order, and returns the old entry.
    mutating func replace(at position: Position, with slot: Slot) -> Entry {
        guard let old = entry(at: position) else { preconditionFailure("there is no entry at \(position)") }
        entries[leaves[position].block][position.entry].slot = slot
        return old
    }

    /// Removes an entry and returns it, or `nil` if there is none. O(log n).
    mutating func remove(_ token: UInt64, sequence: UInt64) -> Entry? {
        guard let position = position(of: token, sequence: sequence) else { return nil }
        return remove(at: position)
    }

    /// Returns the position after all entries with lower tokens. It may be the end of a leaf. O(log n).
    func search(_ token: UInt64) -> Position {
        // Take the last leaf that begins below the token, because equal tokens may begin at its end.
        var search = InterpolationSearch(for: token)
        var position = leaves.descend(&search)
        let leaf = leaves[position]
        let start = entries[leaf.block]
        // The estimate is a few entries off, and the search would wait for their cache lines one after another.
        Self.prefetch(around: UInt(bitPattern: start + search.estimate(among: leaf.count)))
        position.entry = search.countBelow(among: leaf.count) { start[$0].token }
        return position
    }
}
