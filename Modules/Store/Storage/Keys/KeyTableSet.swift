import StateMachines
import Synchronization

/// Tables that together have the key of each stored object, and keys that are gone.
struct KeyTableSet: Sendable {
    var tables: [KeyTable] = []
    /// The records whose keys cannot be read, and so are in no table.
    var unknown: [IndexEntry] = []
}

/// The key tables of an engine without a log. They are built for the first reader, and kept up to date from then on.
struct MemoryKeys: Sendable {
    private var runs: KeyRuns?
    private var pending: KeyTableBuilder = KeyTableBuilder()

    /// Notes a new object in an engine that has this many. Gives the tables up if most of their keys may be gone.
    mutating func add(_ key: ByteBuffer, token: UInt64, sequence: UInt64, among count: Int) {
        guard let tables = runs?.tables else { return }
        pending.add(key, token: token, sequence: sequence)
        let size: Int = tables.reduce(pending.count) { $0 + $1.count }
        if size > 3 * count + 1024 || pending.byteCount > KeyRuns.byteLimit { self = MemoryKeys() }
    }

    /// Returns the tables. If there are none, `records` has to pass each object's record to its argument.
    mutating func tables(
        records: ((Record) throws(StorageFailure) -> Void) throws(StorageFailure) -> Void
    ) throws(StorageFailure) -> [KeyTable] {
        var (runs, builder): (KeyRuns, KeyTableBuilder) = (runs ?? KeyRuns(), pending)
        if self.runs == nil {
            try records { (record) throws(StorageFailure) in
                builder.add(record.key, token: record.token, sequence: record.sequence)
                if builder.byteCount >= KeyRuns.byteLimit { try runs.add(exchange(&builder, with: KeyTableBuilder())) }
            }
        }
        try runs.add(builder)
        (self.runs, pending) = (runs, KeyTableBuilder())
        return runs.tables
    }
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
