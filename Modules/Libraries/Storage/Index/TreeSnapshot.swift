/// The entries that a tree had at one time, to be read in order while the tree changes.
///
/// It keeps only the changes to the part that was not read yet.
struct TreeSnapshot: ~Copyable {
    /// The last entry that was read.
    private var cursor: ScanCursor?
    /// The entries that the tree has, but did not have.
    private var added = TokenTree()
    /// The entries that the tree had, but no longer has.
    private var removed = TokenTree()

    mutating func noteInsertion(of entry: TokenTree.Entry) {
        if entry.follows(cursor) { added.insert(entry) }
    }

    mutating func noteRemoval(of entry: TokenTree.Entry) {
        guard entry.follows(cursor), added.remove(entry.token, sequence: entry.slot.sequence) == nil else { return }
        removed.insert(entry)
    }

    /// Passes the next entries to `body`: `limit` of them, or those that are left. Returns their number.
    mutating func read(_ limit: Int, of tree: borrowing TokenTree, _ body: (TokenTree.Entry) -> Void) -> Int {
        var inTree = tree.position(following: cursor)
        var inAdded = added.position(following: cursor)
        var inRemoved = removed.position(following: cursor)
        var (nextAdded, nextRemoved) = (added.entry(at: inAdded), removed.entry(at: inRemoved))
        var count = 0
        while count < limit {
            let present = tree.entry(at: inTree)
            if let present, present.cursor == nextAdded?.cursor {
                (inTree, inAdded) = (tree.position(after: inTree), added.position(after: inAdded))
                nextAdded = added.entry(at: inAdded)
                continue
            }
            let entry: TokenTree.Entry
            if let gone = nextRemoved, present?.follows(gone.cursor) ?? true {
                (entry, inRemoved) = (gone, removed.position(after: inRemoved))
                nextRemoved = removed.entry(at: inRemoved)
            } else if let present {
                (entry, inTree) = (present, tree.position(after: inTree))
            } else {
                break
            }
            body(entry)
            cursor = entry.cursor
            count += 1
        }
        return count
    }
}
