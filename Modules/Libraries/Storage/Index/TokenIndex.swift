/// The records of one space in the order of (token, sequence), with their counts and summaries.
struct TokenIndex: ~Copyable {
    typealias Entry = TokenTree.Entry
    typealias Position = TokenTree.Position

    /// The number of records below which the index stays in the processor's caches, beside the requests.
    static let cachedRecordLimit = 1 << 11
    /// How many tokens to prefetch together. With this many, the first have arrived when the last are requested.
    static let prefetchCount = 32

    private var tree = TokenTree()
    private var snapshot: TreeSnapshot?
    /// The number and size of the records with a value.
    private(set) var usage = SpaceUsage()
    /// The number of drops that are still needed.
    private(set) var dropCount = 0
    /// The summaries of the partitions, once they were asked for.
    var summaries: PartitionSummaries?

    var exceedsCaches: Bool { usage.records >= Self.cachedRecordLimit }

    /// Returns the entry at a position, or `nil` at the end.
    func entry(at position: Position) -> Entry? {
        tree.entry(at: position)
    }

    /// Passes every slot of a token to `body`, in the order of their sequence numbers.
    func forEachSlot(of token: UInt64, _ body: (Slot) -> Void) {
        tree.walk(from: tree.search(token)) { entry in
            if entry.token == token { body(entry.slot) }
            return entry.token == token
        }
    }

    /// Returns the position of a record, or `nil` if there is none. It is valid until the next change.
    func position(of token: UInt64, sequence: UInt64) -> Position? {
        tree.position(of: token, sequence: sequence)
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
        let start = cursor.map { $0.token >= token } == true ? tree.position(following: cursor) : tree.search(token)
        tree.walk(from: start) { $0.token <= last && body($0.token, $0.slot) }
    }

    /// Starts to load what searches for these tokens will read. O(log n) for each token.
    func prefetch(_ tokens: [UInt64]) {
        if exceedsCaches { tree.prefetch(tokens) }
    }

    // MARK: - Changes

    /// Adds a record. There must not be one with this token and sequence number. O(log n).
    mutating func insert(_ token: UInt64, _ slot: Slot) {
        tree.insert(Entry(token, slot))
        account(for: Entry(token, slot), sign: 1)
    }

    /// Replaces a slot by one that has the same place in the order.
    mutating func replace(at position: Position, with slot: Slot) {
        let old = tree.replace(at: position, with: slot)
        account(for: old, sign: -1)
        account(for: Entry(old.token, slot), sign: 1)
    }

    /// Puts a record in the place of the last one of its token, if that has this sequence number. Returns the old slot.
    mutating func supersede(_ token: UInt64, sequence: UInt64, by slot: Slot) -> Slot? {
        guard let position = position(of: token, sequence: sequence), let old = entry(at: position),
            entry(at: tree.position(after: position))?.token != token
        else { return nil }
        replace(at: position, with: slot)
        return old.slot
    }

    /// Removes a record and returns its slot, or `nil` if there is none. O(log n).
    @discardableResult
    mutating func remove(_ token: UInt64, sequence: UInt64) -> Slot? {
        guard let entry = tree.remove(token, sequence: sequence) else { return nil }
        account(for: entry, sign: -1)
        return entry.slot
    }

    private mutating func account(for entry: Entry, sign: Int) {
        if sign > 0 { snapshot?.noteInsertion(of: entry) } else { snapshot?.noteRemoval(of: entry) }
        if entry.slot.isDrop {
            dropCount += sign
        } else {
            usage.count(entry.slot, sign: sign)
            summaries?.count(entry.slot, of: entry.token, sign: sign)
        }
    }

    // MARK: - The snapshot

    /// Takes a snapshot of the entries, in place of any earlier one. O(1).
    mutating func beginSnapshot() {
        snapshot = TreeSnapshot()
    }

    /// Passes the next entries of the snapshot to `body`, and returns their number. If that is below `limit`, the
    /// snapshot has ended.
    mutating func readSnapshot(_ limit: Int, _ body: (Entry) -> Void) -> Int {
        guard let count = snapshot?.read(limit, of: tree, body) else { preconditionFailure("there is no snapshot") }
        if count < limit { endSnapshot() }
        return count
    }

    /// Gives up the snapshot, if there is one.
    mutating func endSnapshot() {
        snapshot = nil
    }
}
