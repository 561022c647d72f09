import StateMachines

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
