import Backup
import RedisCommands
import StateMachines

/// Restores databases of the atomic Redis port. They are never merged, and have no tombstones: one without keys may be
/// a queue whose jobs are done. So the ``Permission`` is that with which deleted keys could return.
struct DatabaseRestore {
    /// Which databases of the cluster may be overwritten.
    enum Permission {
        case nothing
        /// Those without keys into which nothing has been restored or imported.
        case unused
        case empty
        case all
    }

    let backup: CheckedBackup
    let links: MemberLinks
    let permission: Permission
    let rate: ByteRate?

    func restore(_ file: DatabaseFile, on console: Console) async throws -> DatabaseReport {
        guard !backup.isDamaged(file) else { return DatabaseReport(file, .damaged) }
        guard permission != .nothing else { return DatabaseReport(file, .notRequested) }
        let database: AtomicDatabase = try links.database(file.database)
        if permission != .all {
            let current: CopyAnswer = try await database.survey()
            guard current.keyCount == 0 else { return DatabaseReport(file, .hasKeys) }
            guard current.installed == 0 || permission == .empty else { return DatabaseReport(file, .emptied) }
        }
        let progress: BackupProgress = BackupProgress(
            "restoring \(database.name)", byteCount: file.byteCount, on: console)
        defer { progress.end() }
        let isInstalled: Bool = try await database.install(replacing: permission == .all) { draft in
            var (request, offset): (CopyRequest, Int) = (CopyRequest(.writeRows, in: file.database, copy: draft), 0)
            while let rows = try file.chunk(at: &offset, in: backup.directory) {
                let began: ContinuousClock.Instant = .now
                request.bytes = rows
                try await database.send(request)
                progress.advance(by: rows.readableBytes)
                try await rate?.pause(after: rows.readableBytes, since: began)
            }
        }
        return DatabaseReport(file, isInstalled ? .restored : .hasKeys)
    }
}
