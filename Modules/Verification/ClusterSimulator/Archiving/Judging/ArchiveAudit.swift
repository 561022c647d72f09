import Causality
import ClusterArchive
import Coordinator
import GroupSnapshots
import Histories
import IdealComponents
import KeyQueries
import RedisCommands
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The checks of an archive after the faults have ended and the clients have stopped.
struct ArchiveAudit {
    let users: ArchiveUsers
    let run: GroupUsers.Run

    private var nodes: ArchiverNodes { users.nodes }
    private var inspector: ArchiveInspector { users.inspector }
    private var patience: Int64 { 400 * FaultInjector.second }

    func check() throws(Violation) {
        let point = try awaitIdleness()
        try compareTables(with: point)
        try compareDatabases(with: point.state)
        try compareKeys(with: point.state)
        try run(patience) { inspector.violation != nil || garbage == nil }
        inspector.expect(garbage == nil, .archivesLeaveNothing, "the bucket still has \(garbage ?? "")")
        try users.judge(before: .max)
    }

    /// A file that an idle archive does not need.
    private var garbage: String? {
        guard let note = inspector.note, note.oldestPoint == note.newest.number else { return "old points" }
        return nodes.store.files.keys.filter { name in
            guard let number = ArchiveNames.number(in: name) else { return false }
            if name.hasPrefix(ArchiveNames.notes) { return number != note.serial }
            return !note.keeps(number) || number > note.newest.number
        }.min()
    }

    /// Waits until a whole point has held for longer than the retention, after which no round of bases can be due.
    private func awaitIdleness() throws(Violation) -> ArchiveInspector.Point {
        let start = nodes.cluster.now
        func isIdle() -> Bool {
            inspector.lastConfirmation > max(start, inspector.lastUpload + nodes.settings.retention.nanoseconds)
                && inspector.note?.newest.isWhole == true && users.attendant.complaint == nil
        }
        try run(patience) { inspector.violation != nil || isIdle() }
        if let violation = inspector.violation { throw violation }
        if isIdle(), let point = inspector.points.last { return point }
        let times = [inspector.lastUpload, inspector.lastConfirmation].map { Instant(nanoseconds: $0) }
        throw Violation(
            .archivesCatchUp,
            "the archive ends with \(inspector.points.last?.manifest.point.fileName ?? "no point"), an upload at "
                + "\(times[0]), a confirmation at \(times[1]), and \(users.attendant.complaint ?? "no problem")")
    }

    private func compareTables(with point: ArchiveInspector.Point) throws(Violation) {
        let audit = TableAudit(clients: users.tables, run: run)
        guard case .names(let names) = try audit.complete(.list), names == point.state.tableNames else {
            throw difference(in: "the names of the tables")
        }
        for part in point.manifest.parts where !part.name.isEmpty {
            let items = point.state.tables[part.name]?.sorted {
                ($0.name.round, $0.name.place) < ($1.name.round, $1.name.place)
            }
            guard case .table(let table, _) = try audit.complete(.describe(part.name, withSizes: false)) else {
                throw difference(in: part.title)
            }
            var schema = table.schema
            schema.stream = nil
            guard schema == (try? Table(packed: part.definition))?.schema,
                try audit.scan(table.schema, index: nil) == items
            else { throw difference(in: part.title) }
        }
    }

    private func compareDatabases(with state: RestoredState) throws(Violation) {
        for number in ArchiverNodes.databases.indices {
            let pin = nodes.generator.next()
            let rows: [ChangedRow]? = try wait { next in
                users.copies.send(CopyRequest(.pin, in: number, copy: pin)) { _ in
                    users.copies.read(pin, of: number, then: next)
                }
            }
            guard let rows else { throw Violation(.goodput, "database \(number) cannot be copied after the faults") }
            let lasting = rows.filter { row in LastingRows.ranges.contains { $0.contains(row.key) } }
            guard lasting == state.databases[number] else { throw difference(in: "database \(number)") }
        }
    }

    private func compareKeys(with state: RestoredState) throws(Violation) {
        func values(of object: Object?) -> [Sibling] {
            object?.visible.siblings.filter { $0.expiry == 0 && $0.content != .tombstone } ?? []
        }
        var listed: [ByteBuffer: Object] = [:]
        var cursor: RangeCursor?
        repeat {
            let request = RangeRequest(
                includesValues: true, limit: 16, after: cursor, options: RequestOptions(read: .all, sloppy: false))
            let answer = try wait { nodes.drawProcess()?.ports.perform(.range(request), then: $0) }
            guard case .range(let page) = answer else { throw Violation(.goodput, "a last listing gives \(answer)") }
            for entry in page.entries { listed[entry.key] = entry.object }
            cursor = page.next
        } while cursor != nil
        let archived = state.keys ?? [:]
        let wrong = Set(listed.keys).union(archived.keys).filter { values(of: listed[$0]) != values(of: archived[$0]) }
        if let key = wrong.map({ String(buffer: $0) }).min() { throw difference(in: "a plain key", key: key) }
    }

    private func difference(in what: String, key: String? = nil) -> Violation {
        Violation(.archivesCatchUp, "point \(inspector.points.count) and the idle cluster differ in \(what)", key: key)
    }

    private func wait<Value>(_ job: (@escaping (Value) -> Void) -> Void) throws(Violation) -> Value {
        var result: Value?
        job { result = $0 }
        try run(patience) { result != nil }
        guard let result else { throw Violation(.answeredInTime, "a read after the faults has no outcome") }
        return result
    }
}
