import StateMachines
import TableItems

/// Adds the items of a table to its new indexes, one transaction at a time, once all writers know of them.
///
/// It ends if anything fails, or if somebody else changes the table's entry. The upkeep then goes on from there.
final class Backfill {
    private static let saveInterval: Duration = .seconds(1)

    private let catalogue: Catalogue
    private let completion: (Table, Setback?) -> Void
    /// The schema with only what is being built.
    private var wanted: TableSchema
    private var table: Table
    private var version: Int
    private var row: ByteBuffer
    private var lastSave: Instant

    init(of table: Table, at version: Int, in catalogue: Catalogue, then next: @escaping (Table, Setback?) -> Void) {
        (self.table, self.version, self.catalogue, completion) = (table, version, catalogue, next)
        (row, lastSave) = (table.builtRow ?? RowKeys.start(ofHash: 0, in: table.schema.id), catalogue.calls.now)
        wanted = table.schema
        wanted.indexes.removeAll { !table.building.contains($0.id) }
        if let expiry = wanted.expiry, !table.building.contains(expiry.id) { wanted.expiry = nil }
    }

    func run() {
        let calls: Calls = catalogue.calls
        let sharding = wanted.sharding
        let errand = Errand(calls, version: version, sharding: sharding)
        let shard: Int = sharding.shard(ofRow: row)
        Transaction.run(.backfill(wanted, from: row), in: shard, for: errand) {
            [self] (result: Result<ByteBuffer?, Setback>) in
            switch result {
            case .failure(.outdated): return save(isComplete: false)
            case .failure: return completion(table, result.setback)
            case .success(let next?): row = next.detached
            case .success(nil):
                guard shard + 1 < sharding.count else { return save(isComplete: true) }
                row = RowKeys.start(
                    ofHash: RowKeys.firstHash(ofPart: shard + 1, among: sharding.count), in: wanted.id)
            }
            if lastSave.duration(to: calls.now) < Self.saveInterval { run() } else { save(isComplete: false) }
        }
    }

    /// Writes the progress down, which also shows that the table is the same at the latest version.
    private func save(isComplete: Bool) {
        var next: Table = table
        (next.building, next.builtRow) = isComplete ? ([], nil) : (table.building, row)
        let least: Int = catalogue.calls.latestVersion
        catalogue.replace(wanted.name, table, by: next) { [self] result in
            guard case .success(let excerpt?) = result, excerpt.version >= least, !isComplete else {
                return completion(table, result.setback)
            }
            (table, version, lastSave) = (next, excerpt.version, catalogue.calls.now)
            run()
        }
    }
}
