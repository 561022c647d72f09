import Causality
import ClusterArchive
import GroupSnapshots
import IdealComponents
import StateMachines
import TableItems

/// What can be restored from a point, or from a reader's snapshot. Parts that it does not offer are missing.
struct RestoredState {
    /// The names of all tables, also of those that it does not offer; `nil` if it does not know them.
    var tableNames: [String]?
    var tables: [String: [Item]] = [:]
    var databases: [Int: [ChangedRow]] = [:]
    var keys: [ByteBuffer: Object]?
    var tokens: [ByteBuffer]?

    /// Returns the items of a table, of which there are none if the table is known to be absent.
    func items(of table: String) -> [Item]? { tableNames?.contains(table) == false ? [] : tables[table] }

    mutating func add(_ rows: [ChangedRow], ofTable name: String) {
        // An item that cannot be read fits no model.
        tables[name, default: []] += rows.map { row in row.value.flatMap { try? Item(packed: $0) } ?? Item() }
    }

    mutating func add(_ rows: [ChangedRow], of part: ArchivedPart) throws(DecodingFailure) {
        guard zip(rows, rows.dropFirst()).allSatisfy({ $0.key.precedes($1.key) }) else { throw .invalid("order") }
        switch part.id {
        case .tokens: tokens = rows.compactMap(\.value)
        case .database(let number): databases[number] = rows
        case .table: add(rows, ofTable: part.name)
        case .keys:
            keys = [:]
            for row in rows {
                var bytes = row.value ?? ByteBuffer()
                keys?[row.key] = try Object(decoding: &bytes)
            }
        }
    }
}

/// The claim that the cluster had a state at some instant of a span.
struct StateClaim {
    /// Who makes it, such as `point 7`.
    let title: String
    let state: RestoredState
    let span: TimeSpan
}

extension RestoredState {
    /// Reads all parts that can be restored at a point, in no time.
    init(_ manifest: PointManifest, in archive: ArchiveReader, on scheduler: IdealScheduler) throws {
        self.init()
        let reader = PointReader(manifest, in: archive, scratch: MemoryBucket(scheduler: scheduler))
        let selections = manifest.parts.filter(\.isRestorable).map { PartSelection($0.id) }
        if !manifest.contents.isCatalogueUnreadable {
            tableNames = manifest.parts.map(\.name).filter { !$0.isEmpty }.sorted()
        }
        for source in try scheduler.result(of: { reader.prepare(selections, then: $0) }).get() {
            var rows: [ChangedRow] = []
            while case let batch = try scheduler.result(of: source.read).get(), !batch.isEmpty { rows += batch }
            try add(rows, of: source.part)
        }
    }
}
