import ClusterArchive
import Histories
import StateMachines

/// Reads the status of the archive at any node, and orders and deletes named backups. The first backup always stays.
final class ArchiveOperator {
    private struct Backup {
        let ordered: Int64
        var point: Int?
        var isDeleted: Bool = false
    }

    /// The problem in the last status.
    private(set) var problem: String?
    private let nodes: ArchiverNodes
    private let inspector: ArchiveInspector
    /// The ID of a backup is its place.
    private var backups: [Backup] = []
    private var hasPendingBackup: Bool = false

    init(of nodes: ArchiverNodes, beside inspector: ArchiveInspector) {
        self.nodes = nodes
        self.inspector = inspector
    }

    var complaint: String? { problem ?? (hasPendingBackup ? "a pending backup" : nil) }

    func keepWatching(orderingWhile givesOrders: @escaping () -> Bool) {
        nodes.cluster.after(nodes.generator.logUniform(500_000_000...2_000_000_000)) { [unowned self] in
            guard !nodes.isStopped else { return }
            keepWatching(orderingWhile: givesOrders)
            guard let logbook = nodes.drawProcess()?.logbook else { return }
            logbook.report { [unowned self] in if case .success(let report) = $0 { judge(report) } }
            let named = NamedBackups(in: logbook)
            named.list { [unowned self] in if case .success(let entries) = $0 { judge(entries) } }
            if givesOrders(), backups.isEmpty || nodes.generator.chance(1, in: 6) { order(in: named) }
            if givesOrders(), nodes.generator.chance(1, in: 200) { logbook.orderBase { _ in } }
        }
    }

    private func order(in named: NamedBackups) {
        let part = inspector.points.last?.manifest.parts.first { $0.name == ItemName.tables[1] }
        guard let part, case .table(let table) = part.id else { return }
        let order = BackupOrder(id: UInt64(backups.count), name: "kept", tableID: table, tableName: part.name, time: 0)
        backups.append(Backup(ordered: nodes.cluster.now))
        named.add(order, details: ByteBuffer()) { _ in }
        guard let old = backups.indices.dropFirst().dropLast().last else { return }
        backups[old].isDeleted = true
        named.delete(UInt64(old)) { _ in }
    }

    private func judge(_ report: LogbookReport) {
        problem = report.problem
        guard let newest = report.status?.newest else { return }
        inspector.look()
        inspector.expect(
            inspector.point(newest.number)?.manifest.point == newest, .archiveStatusIsTrue,
            "the status names \(newest.fileName), which is not in the bucket")
    }

    private func judge(_ entries: [NamedBackups.Entry]) {
        inspector.look()
        hasPendingBackup = entries.contains { $0.state == .pending }
        for entry in entries where !backups[Int(entry.order.id)].isDeleted {
            let id = Int(entry.order.id)
            inspector.expect(entry.state != .failed, .windowIsKept, "backup \(id) of a lasting table has failed")
            guard case .available(let number) = entry.state, backups[id].point == nil else { continue }
            backups[id].point = number
            let state = inspector.point(number)?.state ?? RestoredState()
            let title = "point \(number) as backup \(id)"
            inspector.expect(
                state.tables[entry.order.tableName] != nil, .archiveStatusIsTrue, "\(title) lacks its table")
            inspector.add(StateClaim(title: title, state: state, span: backups[id].ordered...nodes.cluster.now))
        }
        for (id, backup) in backups.enumerated() where backup.point != nil && !backup.isDeleted {
            let kept = inspector.note?.backups.first { $0.id == id }
            inspector.expect(kept?.point == backup.point, .windowIsKept, "the note does not keep backup \(id)")
        }
    }
}
