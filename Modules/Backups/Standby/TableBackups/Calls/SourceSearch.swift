import ClusterArchive
import DynamoProtocol
import TableEngine
import TableItems

/// Finds the point and the table that a call wants restored.
struct SourceSearch {
    struct Found {
        let table: Table
        let origin: RestoreOrigin
        let backup: BackupOrder?
    }

    private typealias Opened = TableBackupContext.Opened

    let call: DeskCall
    let completion: (Found) -> Void

    func find(_ source: TableBackupRequest.Source) {
        switch source {
        case .backup(let arn): find(backup: arn)
        case .table(let name, let time):
            call.lookUp(name) { table, _ in
                if let table, table.hasItems { return find(live: table.schema, at: time) }
                call.awaitPoint { open { find(deleted: name, at: time, in: $0) } }
            }
        }
    }

    private func find(backup arn: BackupARN) {
        BackupWork(call: call).find(arn) { entry in
            switch entry.state {
            case .available(let point): open { find(entry.order, at: point, in: $0.archive) }
            case .pending where call.isPatient: call.pause { find(backup: arn) }
            case .pending: call.fail("BackupInUseException", "The backup is being created: wait until it is AVAILABLE")
            case .failed: call.fail(arn.notFound)
            }
        }
    }

    private func find(_ order: BackupOrder, at point: Int, in archive: ArchiveReader) {
        let read = call.step { (manifest: PointManifest) in
            let time = max(order.time, manifest.point.time)
            finish(with: manifest[.table(order.tableID)], at: point, time: time, in: archive, backup: order)
        }
        archive.manifest(of: point, then: read)
    }

    private func find(live table: TableSchema, at time: UInt64?) {
        let read = call.step { (window: ClosedRange<UInt64>?) in
            if let time, let window, time <= window.upperBound { return find(table, at: time, within: window) }
            call.awaitPoint(with: table.id) { find(table, at: time, within: $0) }
        }
        call.logbook.window(ofTable: table.id, then: read)
    }

    /// An earlier time may be that of another table with the name, but the latest state is only this table's.
    private func find(_ table: TableSchema, at time: UInt64?, within window: ClosedRange<UInt64>?) {
        let scope: PointScope = time == nil ? .part(.table(table.id)) : .table(named: table.name)
        // Some SDKs send whole seconds, also if they are given the EarliestRestorableDateTime.
        let firstSecond: UInt64? = window.map { $0.lowerBound - $0.lowerBound % 1000 }
        let lastSecond: UInt64? = window?.toWholeSecond.upperBound
        let wanted = time == firstSecond ? window?.lowerBound : time == lastSecond ? window?.upperBound : time
        open { opened in
            ChosenPoint.choose(for: scope, at: wanted, in: opened.archive) { take($0, at: wanted, in: opened.archive) }
        }
    }

    private func find(deleted name: String, at time: UInt64?, in opened: Opened) {
        let archive = opened.archive
        ChosenPoint.choose(for: .table(named: name), at: time, in: archive) { result in
            guard case .failure(let failure) = result, failure.kind == .outsideWindow else {
                return take(result, at: time, in: archive)
            }
            guard let last = opened.deletedTables.first(where: { $0.name == name })?.time else {
                return call.fail("SourceTableNotFoundException", "Source table not found: \(name)")
            }
            guard time == nil else { return take(result, at: time, in: archive) }
            ChosenPoint.choose(for: .table(named: name), at: last, in: archive) { take($0, at: nil, in: archive) }
        }
    }

    private func open(then next: @escaping (Opened) -> Void) { call.context.openArchive(then: call.step(next)) }

    private func take(_ result: Result<ChosenPoint, ArchiveFailure>, at time: UInt64?, in archive: ArchiveReader) {
        switch result {
        case .success(let chosen):
            if let refusal = chosen.refusal(of: time, in: archive.index) {
                return take(.failure(refusal), at: time, in: archive)
            }
            let held = min(time ?? .max, chosen.heldUntil)
            finish(with: chosen.parts.first, at: chosen.manifest.point.number, time: held, in: archive, backup: nil)
        case .failure(let failure) where failure.kind == .outsideWindow:
            let type = time == nil ? "PointInTimeRecoveryUnavailableException" : "InvalidRestoreTimeException"
            call.fail(type, failure.description)
        case .failure(let failure):
            call.fail(failure)
        }
    }

    private func finish(
        with part: ArchivedPart?, at point: Int, time: UInt64, in archive: ArchiveReader, backup: BackupOrder?
    ) {
        guard let part, case .table(let id) = part.id else {
            return call.fail(ArchiveFailure(.damaged, "point \(point) lacks the table: run toystore archive --verify"))
        }
        var origin = RestoreOrigin(
            archive: archive.label.id, point: point, tableID: id, tableName: part.name, time: time)
        origin.backup = backup?.arn
        origin.request = call.name?.digest
        do { completion(Found(table: try part.table(), origin: origin, backup: backup)) } catch { call.fail(error) }
    }
}
