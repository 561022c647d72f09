import GroupSnapshots
import StateMachines
import TableItems

/// The named backups in the logbook. Its callers write the orders, and the archiver only the verdicts, so neither can
/// starve the other. Each call can be repeated.
package struct NamedBackups {
    package enum State: Equatable, Sendable {
        case pending
        case available(point: Int)
        /// The table went before it was archived, or the cluster has adopted an archive without the backup.
        case failed
    }

    package struct Entry: Equatable, Sendable {
        package let order: BackupOrder
        package let state: State
        /// The caller's own bytes. A listing lacks them, and so does a backup that has outlived its logbook.
        package let details: ByteBuffer?
    }

    package static let countLimit: Int = 1000
    package static let detailBytes: Int = 64 << 10

    private let logbook: Logbook
    private let limit: Int

    package init(in logbook: Logbook, limit: Int = NamedBackups.countLimit) {
        self.logbook = logbook
        self.limit = limit
    }

    /// Asks for a backup. Gives `false` if there are too many.
    package func add(_ order: BackupOrder, details: ByteBuffer, then next: @escaping ArchiveCompletion<Bool>) {
        logbook.write(addition(of: order, details: details)) { next($0.map { $0 != .overQuota }) }
    }

    /// Gives all backups, the oldest first.
    package func list(then next: @escaping ArchiveCompletion<[Entry]>) {
        entries(in: [LogbookTag.backup.range], then: next)
    }

    package func describe(_ id: UInt64, then next: @escaping ArchiveCompletion<Entry?>) {
        let tags: [LogbookTag] = [.backup, .backupDetails]
        entries(in: tags.map { KeyRange(prefix: $0.key(of: id)) }) { next($0.map(\.first)) }
    }

    /// Removes a backup if it exists. The archiver then retires its files.
    package func delete(_ id: UInt64, then next: @escaping ArchiveCompletion<Void>) {
        logbook.write(removal(of: id)) { next($0.map { _ in () }) }
    }

    package func addition(of order: BackupOrder, details: ByteBuffer?) -> LogbookWrite {
        var write = edit(order.id, order: order, details: details)
        write.expect(LogbookTag.backup.key(of: order.id), toBe: nil)
        write.quota = LogbookWrite.Quota(LogbookTag.backup.range, limit: limit)
        return write
    }

    package func removal(of id: UInt64) -> LogbookWrite { edit(id, order: nil, details: nil) }

    private func edit(_ id: UInt64, order: BackupOrder?, details: ByteBuffer?) -> LogbookWrite {
        var write = LogbookWrite()
        write.set(LogbookTag.backup.key(of: id), to: order?.packed)
        write.set(LogbookTag.backupDetails.key(of: id), to: details)
        write.set(LogbookTag.backupsVersion.key, to: logbook.scheduler.draw().packed)
        return write
    }

    private func entries(in ranges: [KeyRange], then next: @escaping ArchiveCompletion<[Entry]>) {
        logbook.read(ranges + [LogbookTag.verdicts.range], then: next) { (rows) throws(ArchiveFailure) in
            var states: [UInt64: State] = [:]
            for verdict in try rows.records(.verdicts, as: [BackupVerdict].self).joined() {
                states[verdict.id] = verdict.point.map { State.available(point: $0) } ?? State.failed
            }
            let details = rows[.backupDetails]
            let orders = try rows.records(.backup, as: BackupOrder.self).sorted { $0.time < $1.time }
            return orders.map { Entry(order: $0, state: states[$0.id] ?? .pending, details: details) }
        }
    }
}
