/// The tables in memory of keys that are still being added. Each is more than twice as large as the next, so they are
/// few, and a key is sorted again only a logarithmic number of times.
struct KeyRuns: Sendable {
    /// The size from which a table is not merged any more, in bytes.
    static let byteLimit: Int = 64 << 20

    private(set) var tables: [KeyTable] = []

    mutating func add(_ builder: consuming KeyTableBuilder) throws(StorageFailure) {
        guard builder.count > 0 else { return }
        var kept: [KeyTable] = tables
        while let last = kept.last, last.count <= 2 * builder.count, last.byteCount < Self.byteLimit {
            try builder.add(kept.removeLast())
        }
        tables = kept + [builder.table()]
    }
}
