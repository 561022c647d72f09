import Causality
import StateMachines
import Synchronization

/// Finding objects by their keys, which the index does not have.
extension ObjectReader {
    /// The first stored keys of a range.
    package struct OrderedKeys: Sendable {
        /// Each key with the index entries of its token. Rarely, these are of other keys.
        package var keys: [(key: ByteBuffer, entries: [IndexEntry])] = []
        /// The last key that was looked at, or `nil` if the range has no further ones.
        package var last: ByteBuffer?
        /// The tokens of the records whose keys cannot be read, and so may be in any range.
        package var unknown: [UInt64] = []
    }

    /// The number of keys that one search looks at, including those that are gone or not wanted.
    private static let searchLimit: Int = 1 << 16
    /// The number of keys that one search returns, including deleted ones.
    private static let foundLimit: Int = 4096
    /// The number of keys beyond which a prefix is not worth collecting from the tables.
    private static let collectionLimit: Int = 1 << 18

    /// Returns the first keys of a range whose tokens are wanted: `limit` of them, and the deleted ones in between.
    /// It leaves out the closed keys.
    ///
    /// It reads no record, and takes O(log segments + keys). Throws ``StorageFailure/busy`` while many tables are
    /// missing.
    package func keys(
        in range: KeyRange, isReversed: Bool, limit: Int, where isWanted: (_ token: UInt64) -> Bool
    ) throws(StorageFailure) -> OrderedKeys {
        try engine.withKeyTables { (set) throws(StorageFailure) in
            var found: OrderedKeys = OrderedKeys(unknown: set.unknown.map(\.token).filter(isWanted))
            found.unknown.removeAll { entries(of: $0).map(\.isClosed) == [true] }
            var merge: KeyMerge = try KeyMerge(set.tables, in: range, isReversed: isReversed)
            var (wanted, left): (Int, Int) = (limit, Self.searchLimit)
            var group: [KeyTable.Entry] = []
            while wanted > 0, left > 0, found.keys.count < Self.foundLimit, !merge.isAtEnd {
                // The index is searched for several keys at a time, whose waits for memory then overlap.
                let count: Int = min(wanted, Self.foundLimit - found.keys.count, ObjectStore.prefetchCount)
                while group.count < count, left > 0, let entry = try merge.next() {
                    guard !ClosedKeys.contains(entry.key) else {
                        merge = try KeyMerge(set.tables, beyondClosedKeysIn: range, isReversed: isReversed)
                        continue
                    }
                    (found.last, left) = (entry.key, left - 1)
                    if isWanted(entry.token) { group.append(entry) }
                }
                prefetch(group.map(\.token))
                for entry in group {
                    guard case let stored = entries(of: entry.token), !stored.isEmpty else { continue }
                    found.keys.append((entry.key, stored))
                    if !stored[0].isDeleted { wanted -= 1 }
                }
                group.removeAll(keepingCapacity: true)
            }
            if merge.isAtEnd { found.last = nil }
            return found
        }
    }

    /// Returns sorted tokens from `first` on, among them those of all objects that have a prefix and were written after
    /// a sequence number. Returns `nil` if the index finds a page of that many keys sooner, or tables are missing.
    package func tokens(
        withPrefix prefix: ByteBuffer, from first: UInt64, after sequence: UInt64 = 0, forPageOf keyCount: Int = 1000
    ) -> [UInt64]? {
        guard prefix.readableBytes > 0, (engine as? LogEngine)?.hasTablesAtHand ?? true else { return nil }
        let range: KeyRange = KeyRange(prefix: prefix)
        return try? engine.withKeyTables { (set) throws(StorageFailure) -> [UInt64]? in
            let tables: [KeyTable] = set.tables.filter { $0.directory.newestSequence > sequence }
            // For each page, the tables yield all m matches, and the index has keyCount × records / m records read. A
            // record costs about as much as eight matches.
            let records: Int = usage(of: 0...UInt64.max).records
            let breakEven: Int = Int((8 * Double(keyCount) * Double(records)).squareRoot())
            let limit: Int = max(min(breakEven, records / 8, Self.collectionLimit), 4096)
            guard tables.reduce(0, { $0 + $1.leastCount(in: range) }) <= limit else { return nil }
            var tokens: Set<UInt64> = Set(set.unknown.map(\.token).filter { $0 >= first })
            for table in tables {
                for index in table.blocks(in: range) {
                    let block: KeyBlock = try table.block(at: index)
                    tokens.formUnion(block.indices(in: range).lazy.map(block.token).filter { $0 >= first })
                }
            }
            return tokens.sorted()
        }
    }

    /// Reads the key of a large record, and if it has only one value, its object without the bytes of that value.
    ///
    /// Returns `nil` for a record that is small or cannot be read. The head's hash and state confirm the object.
    package func outline(of entry: IndexEntry) -> (key: ByteBuffer, object: Object?)? {
        guard entry.byteCount > RecordStart.byteCount, let start = (engine as? LogEngine)?.start(of: entry) else {
            return nil
        }
        guard var bytes = ObjectRecord.encodedObject(in: start.valueStart), let object = Object(outlineIn: &bytes),
            object.hash(key: start.key) == start.head.hash,
            ObjectRecord(epoch: 0, object: object).state == start.head.state
        else { return (start.key, nil) }
        return (start.key, object)
    }

    /// Reads the key of a record, which works even if its value is damaged.
    package func key(of entry: IndexEntry) -> ByteBuffer? { (engine as? LogEngine)?.start(of: entry)?.key }

    /// Stores the key tables that are missing, until about `byteLimit` bytes of the log are read. Waits for the disk.
    /// A table that cannot be stored now is tried again at the next call. It also merges an eighth as many bytes.
    package func buildKeyTables(byteLimit: Int) {
        guard let log = engine as? LogEngine else { return }
        log.tables.withLock { try? $0.build(in: log, byteLimit: byteLimit) }
        var left: Int = byteLimit / 8
        while left > 0, let byteCount = log.tables.withLock({ $0.mergeStep(in: log) }) { left -= max(byteCount, 1) }
    }
}
