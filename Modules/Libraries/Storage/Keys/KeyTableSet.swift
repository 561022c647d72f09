import StateMachines
import Synchronization

/// Tables that together have the key of each stored object, and keys that are gone.
struct KeyTableSet: Sendable {
    var tables: [KeyTable] = []
    /// The records whose keys cannot be read, and so are in no table.
    var unknown: [IndexEntry] = []
}

extension StorageEngine {
    /// Passes the key tables to `body`. If a file among them is damaged or was removed meanwhile, it tries again.
    func withKeyTables<Value>(_ body: (KeyTableSet) throws(StorageFailure) -> Value) throws(StorageFailure) -> Value {
        if let memory = self as? MemoryEngine { return try body(KeyTableSet(tables: memory.keyTables())) }
        guard let log = self as? LogEngine else { return try body(scanKeys()) }
        var attemptsLeft: Int = 8
        while true {
            let set: KeyTableSet = try log.keyTables()
            do throws(StorageFailure) {
                return try body(set)
            } catch {
                for table in set.tables where table.hasFailed { log.tables.withLock { $0.discard(table, of: log) } }
                attemptsLeft -= 1
                guard attemptsLeft > 0 else { throw error }
            }
        }
    }

    /// Reads all objects, for an engine of another package.
    private func scanKeys() throws(StorageFailure) -> KeyTableSet {
        var (keys, unknown): (MemoryKeys, [IndexEntry]) = (MemoryKeys(), [])
        let tables: [KeyTable] = try keys.tables { (add) throws(StorageFailure) in
            var entries: [IndexEntry] = []
            repeat {
                entries = scan(.objects, tokens: 0...UInt64.max, after: entries.last?.cursor, limit: 64)
                for (entry, record) in zip(entries, try read(entries, in: .objects)) {
                    if let record { try add(record) } else { unknown.append(entry) }
                }
            } while !entries.isEmpty
        }
        return KeyTableSet(tables: tables, unknown: unknown)
    }
}

extension LogEngine {
    /// Returns the tables, after another attempt at the keys that could not be read.
    fileprivate func keyTables() throws(StorageFailure) -> KeyTableSet {
        var set: KeyTableSet = try tables.withLock { (tables: inout sending SegmentTables) throws(StorageFailure) in
            try tables.all(of: self)
        }
        var recovered: KeyTableBuilder = KeyTableBuilder()
        set.unknown.removeAll { entry in
            guard let start = start(of: entry) else { return !holds(entry.sequence, of: entry.token, in: .objects) }
            recovered.add(start.key, token: entry.token, sequence: entry.sequence)
            return true
        }
        if recovered.count > 0 { set.tables.append(recovered.table()) }
        return set
    }
}
