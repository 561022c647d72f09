import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Serves the snapshots of backups and exports at a node. Its caller checks the grants for a request's table.
package struct SnapshotDesk {
    package typealias Completion = (ReaderAnswer) -> Void

    /// The reads of shards for one answer, so that a small table takes few round trips of its client.
    private static let readLimit: Int = 16

    private let source: SnapshotSource
    private let groups: Set<ByteBuffer>
    private let backups: SnapshotLine
    private let exports: SnapshotLine
    private let exportsOfUsers: SnapshotLine

    package init(of source: SnapshotSource, databases: [ByteBuffer]) {
        self.source = source
        groups = Set(databases + TableGroup.all().map(\.name))
        backups = SnapshotLine(of: source, databases: databases, readerLimit: 4)
        exports = SnapshotLine(of: source, readerLimit: 3)
        exportsOfUsers = SnapshotLine(of: source, readerLimit: 2)
    }

    /// Serves a request. It may complete before it returns.
    package func serve(
        _ request: ReaderRequest, isAdministrator: Bool, memberCount: Int, then next: @escaping Completion
    ) {
        // So users hold writes for less than a quarter of the time, even if they ask all members.
        exportsOfUsers.pauseFactor = 4 * memberCount
        let line = request.table == nil ? backups : isAdministrator ? exports : exportsOfUsers
        switch request.action {
        case .take(let claim):
            next(line.poll(claim))
        case .release(let claim):
            line.release(claim) { next(.done) }
        case .renew(let snapshot):
            guard groups.intersection(snapshot.pins.map(\.group)).count == snapshot.pins.count else {
                return next(.refused("the snapshot names a group twice, or an unknown one"))
            }
            source.renew(snapshot) { if $0.value(answering: next) != nil { next(.done) } }
        case .readTables(let snapshot, let cursor):
            SnapshotReader(of: snapshot, from: source).tables(named: request.table, from: cursor) { result in
                guard let batch = result.value(answering: next) else { return }
                let rows = batch.tables.map { ChangedRow(key: ByteBuffer(string: $0.schema.name), value: $0.packed) }
                next(.rows(SnapshotRows(rows: rows, next: batch.next)))
            }
        case .readItems(let snapshot, let cursor):
            guard let name = request.table else { return next(.refused("the request does not name a table")) }
            let reader = SnapshotReader(of: snapshot, from: source)
            // The grants are for names, so the client must not supply the table's ID.
            reader.tables(named: name, from: ByteBuffer()) { result in
                guard let batch = result.value(answering: next) else { return }
                guard let table = batch.tables.first else { return next(.refused("the snapshot lacks the table")) }
                readItems(of: table, with: reader, from: cursor, then: next)
            }
        }
    }

    private func readItems(
        of table: Table, with reader: SnapshotReader, from cursor: ByteBuffer, after found: [ChangedRow] = [],
        readCount: Int = 1, then next: @escaping Completion
    ) {
        reader.rows(of: table, from: cursor) { result in
            guard let batch = result.value(answering: next) else { return }
            let rows = found + batch.rows
            let weight = rows.reduce(0) { $0 + RangeRead.weight($1.key, $1.value) }
            guard let rest = batch.next, weight < source.limits.batchBytes, readCount < Self.readLimit else {
                return next(.rows(SnapshotRows(rows: rows, next: batch.next)))
            }
            readItems(of: table, with: reader, from: rest, after: rows, readCount: readCount + 1, then: next)
        }
    }
}

extension Result where Failure == SnapshotFailure {
    /// Returns the value, or answers with the failure.
    fileprivate func value(answering next: SnapshotDesk.Completion) -> Success? {
        if case .failure(let failure) = self { next(.failed(failure)) }
        return try? get()
    }
}
