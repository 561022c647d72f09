import StateMachines
import TableEngine

/// Some of the changes of tables between two snapshots. A key occurs once among all of them.
package struct TableChanges: Sendable {
    /// The shards that are left, each with the key from which it goes on.
    package struct Cursor: Sendable {
        typealias Place = (shard: Int, start: ByteBuffer)

        let places: [Place]
    }

    /// The tables that have changes, by their IDs. A table's rows are in the order of their keys, but a later batch can
    /// have lower keys.
    package let tables: [(id: UInt64, rows: [ChangedRow])]
    /// `nil` at the end.
    package let next: Cursor?

    /// Combines the reads of the first of some places.
    init(_ reads: [SnapshotReader.SettledItems], of places: [Cursor.Place]) {
        var rows: [UInt64: [ChangedRow]] = [:]
        var rest: [Cursor.Place] = []
        for (place, read) in zip(places, reads) {
            for row in read.rows { rows[row.table, default: []].append(ChangedRow(key: row.key, value: row.item)) }
            if let start = read.next { rest.append((place.shard, start.detached)) }
        }
        rest += places.dropFirst(reads.count)
        tables = rows.sorted { $0.key < $1.key }.map { (id: $0.key, rows: $0.value) }
        next = rest.isEmpty ? nil : Cursor(places: rest)
    }
}
