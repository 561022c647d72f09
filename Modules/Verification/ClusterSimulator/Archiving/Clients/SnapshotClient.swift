import GroupSnapshots
import StateMachines

/// A backup that takes a snapshot at a node's desk, and reads it. It gives up at the first failure.
final class SnapshotClient {
    private let process: ArchiverNodes.Process
    private let copies: DatabaseCopies
    private let claim: UInt64
    private var span: TimeSpan
    private var state: RestoredState = RestoredState()
    private let completion: (StateClaim) -> Void

    init(at process: ArchiverNodes.Process, with copies: DatabaseCopies, then next: @escaping (StateClaim) -> Void) {
        self.process = process
        self.copies = copies
        claim = process.ports.draw()
        span = process.ports.now.nanoseconds...Int64.max
        completion = next
    }

    func take() {
        ask(.take(claim: claim)) { [self] answer in
            if answer == .waiting { return process.ports.after(.milliseconds(20), then: take) }
            guard case .taken(let snapshot) = answer else { return release() }
            span = span.lowerBound...process.ports.now.nanoseconds
            guard snapshot.shardCount != nil else { return readDatabases(of: snapshot) }
            read(nil, of: snapshot) { [self] rows in
                let names = rows.map { String(buffer: $0.key) }
                state.tableNames = names
                readTables(names[...], of: snapshot)
            }
        }
    }

    private func readTables(_ names: ArraySlice<String>, of snapshot: Snapshot) {
        guard let name = names.first else { return readDatabases(of: snapshot) }
        read(name, of: snapshot) { [self] rows in
            state.add(rows, ofTable: name)
            readTables(names.dropFirst(), of: snapshot)
        }
    }

    private func readDatabases(from number: Int = 0, of snapshot: Snapshot) {
        guard number < ArchiverNodes.databases.count else {
            completion(StateClaim(title: "a reader's snapshot at node \(process.ports.node)", state: state, span: span))
            return release()
        }
        guard let pin = snapshot.pin(of: ArchiverNodes.databases[number]) else {
            return readDatabases(from: number + 1, of: snapshot)
        }
        copies.read(pin.id, of: number) { [self] rows in
            state.databases[number] = rows
            readDatabases(from: number + 1, of: snapshot)
        }
    }

    /// Reads the items of a table, or with `nil` the catalogue.
    private func read(
        _ table: String?, of snapshot: Snapshot, from cursor: ByteBuffer = ByteBuffer(), after found: [ChangedRow] = [],
        then next: @escaping ([ChangedRow]) -> Void
    ) {
        ask(table == nil ? .readTables(snapshot, from: cursor) : .readItems(snapshot, from: cursor), of: table) {
            [self] answer in
            guard case .rows(let batch) = answer else { return release() }
            guard let rest = batch.next else { return next(found + batch.rows) }
            read(table, of: snapshot, from: rest, after: found + batch.rows, then: next)
        }
    }

    private func release() { ask(.release(claim: claim)) { _ in } }

    private func ask(
        _ action: ReaderRequest.Action, of table: String? = nil, then next: @escaping SnapshotDesk.Completion
    ) {
        process.desk.serve(ReaderRequest(action, of: table), isAdministrator: true, memberCount: 1, then: next)
    }
}
