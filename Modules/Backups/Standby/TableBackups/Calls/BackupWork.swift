import Causality
import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import StateMachines
import TableEngine
import TableItems

/// The calls on named backups.
struct BackupWork {
    let call: DeskCall

    private var time: UInt64 { call.context.scheduler.time.wall }

    func list() {
        call.backups.list(then: call.step { entries in call.finish(.backups(entries.map(\.backup))) })
    }

    func describe(_ arn: BackupARN) { find(arn) { call.finish(.backup($0.backup)) } }

    /// The grants were checked for the table in the ARN, so all of that has to match.
    func find(_ arn: BackupARN, then next: @escaping (NamedBackups.Entry) -> Void) {
        let read = call.step { (entry: NamedBackups.Entry?) in
            if let entry, entry.order.arn == arn { next(entry) } else { call.fail(arn.notFound) }
        }
        call.backups.describe(arn.id, then: read)
    }

    // MARK: - Creating

    func create(_ name: String, of table: String) {
        readReceipt { receipt in
            if let receipt, receipt.answers(call.name, at: time) { return awaitVerdict(on: receipt.order) }
            call.lookUp(table, withSizes: true) { found, sizes in
                guard let found else { return call.fail(.tableNotFound(table)) }
                guard found.hasItems else {
                    return call.fail("TableInUseException", "Table \(found.occupation): \(table)")
                }
                add(name, of: found, size: sizes?.first, after: receipt)
            }
        }
    }

    private func add(_ name: String, of table: Table, size: TableSize?, after receipt: BackupReceipt?) {
        // An ARN has exactly eight hexadecimal digits.
        let id = (call.context.scheduler.draw() >> 32) | 0x8000_0000
        var order = BackupOrder(id: id, name: name, tableID: table.schema.id, tableName: table.schema.name, time: time)
        order.tableTime = table.creationTime
        order.itemCount = size?.itemCount
        order.byteCount = size?.byteCount
        let details = table.packed
        let fits = details.readableBytes <= NamedBackups.detailBytes
        let write = call.backups.addition(of: order, details: fits ? details : nil)
        commit(write, about: order, after: receipt) { [order] answer in
            switch answer {
            case .applied: awaitVerdict(on: order)
            case .conflict: retry { create(name, of: table.schema.name) }
            case .overQuota:
                call.fail("LimitExceededException", "The cluster has \(NamedBackups.countLimit) backups: delete some")
            }
        }
    }

    private func awaitVerdict(on order: BackupOrder) {
        call.backups.describe(order.id) { result in
            var status = BackupDescription.Status.creating
            if case .success(let entry) = result { status = entry?.status ?? .deleted }
            if status == .creating, call.isPatient { return call.pause { awaitVerdict(on: order) } }
            if case .success(let entry?) = result, entry.state == .failed {
                return call.fail(.tableNotFound(order.tableName))
            }
            call.finish(.backup(BackupDescription(order, status)))
        }
    }

    // MARK: - Deleting

    /// Reads the receipt after the backup, so that it sees that of any attempt which has removed the backup.
    func delete(_ arn: BackupARN) {
        let read = call.step { (entry: NamedBackups.Entry?) in
            readReceipt { receipt in
                if let receipt, receipt.answers(call.name, at: time) {
                    return call.finish(.backup(BackupDescription(receipt.order, .deleted)))
                }
                guard let entry, entry.order.arn == arn else { return call.fail(arn.notFound) }
                RestoreJobs.read(from: call.logbook, then: call.step { remove(entry, unlessIn: $0, after: receipt) })
            }
        }
        call.backups.describe(arn.id, then: read)
    }

    private func remove(_ entry: NamedBackups.Entry, unlessIn jobs: RestoreJobs, after receipt: BackupReceipt?) {
        let order = entry.order
        ensureEnd(of: jobs.all.filter { $0.backup == order.id }[...]) {
            var write = call.backups.removal(of: order.id)
            write.expect(LogbookTag.restoresVersion.key, toBe: jobs.version)
            // The receipts of additions are bounded by those of removals.
            write.quota = BackupReceipt.quota
            commit(write, about: order, after: receipt) { answer in
                switch answer {
                case .applied: call.finish(.backup(BackupDescription(order, .deleted, details: entry.details)))
                case .conflict: retry { delete(order.arn) }
                case .overQuota:
                    call.fail("LimitExceededException", "Too many backups were deleted lately: try again later")
                }
            }
        }
    }

    /// A job stays for a moment after its restore, so this asks the placeholders.
    private func ensureEnd(of jobs: ArraySlice<RestoreJob>, then next: @escaping () -> Void) {
        guard let job = jobs.first else { return next() }
        call.lookUp(job.table) { table, _ in
            guard job.awaitsPlaceholder || table?.pendingOrigin?.backup?.id == job.backup else {
                return ensureEnd(of: jobs.dropFirst(), then: next)
            }
            call.fail("BackupInUseException", "The backup is being restored: wait, or delete the new table")
        }
    }

    // MARK: - Counting once

    private func readReceipt(then next: @escaping (BackupReceipt?) -> Void) {
        guard let name = call.name else { return next(nil) }
        BackupReceipt.read(of: name, from: call.logbook, then: call.step(next))
    }

    private func commit(
        _ change: LogbookWrite, about order: BackupOrder, after old: BackupReceipt?,
        then next: @escaping (LogbookWrite.Answer) -> Void
    ) {
        var write = change
        if let name = call.name {
            let receipt = BackupReceipt(of: name, about: order, at: time)
            write.expect(receipt.key, toBe: old?.packed)
            write.set(receipt.key, to: receipt.packed)
        }
        call.logbook.write(write) { result in
            switch result {
            case .success(let answer): next(answer)
            case .failure(let failure):
                let message = "The request may have been applied: \(failure)"
                call.fail(DynamoReply(error: "InternalServerError", message, status: 500))
            }
        }
    }

    private func retry(_ again: @escaping () -> Void) {
        if call.isPatient { return call.pause(then: again) }
        call.fail("ThrottlingException", "Other calls keep changing the backups: try again later")
    }
}

extension BackupOrder {
    var arn: BackupARN { BackupARN(table: tableName, time: time, id: id) }
}

extension NamedBackups.Entry {
    fileprivate var backup: BackupDescription { BackupDescription(order, status, details: details) }

    /// DynamoDB has no status for a failure.
    fileprivate var status: BackupDescription.Status {
        switch state {
        case .pending: .creating
        case .available: .available
        case .failed: .deleted
        }
    }
}

extension BackupDescription {
    fileprivate init(_ order: BackupOrder, _ status: Status, details: ByteBuffer? = nil) {
        self.init(order.arn, name: order.name, status: status, tableID: order.tableID)
        tableTime = order.tableTime
        source = details.flatMap { try? Table(packed: $0) }
        guard let itemCount = order.itemCount, let byteCount = order.byteCount else { return }
        size = TableSize(items: itemCount, bytes: byteCount)
    }
}
