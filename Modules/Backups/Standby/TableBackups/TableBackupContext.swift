import ClusterArchive
import GroupSnapshots
import StateMachines
import TableEngine

/// The port from a ``TableBackupDesk`` to its node, behind the gate.
package protocol TableBackupPort: GroupPort {
    func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void)
}

/// The sizes and times of a ``TableBackupDesk``.
package struct TableBackupLimits: Sendable {
    /// The calls in progress at a node.
    package var calls: Int = 256
    /// How long a call waits for a point, and then again for a restore.
    package var patience: Duration = .seconds(10)
    package var callPollInterval: Duration = .milliseconds(200)
    /// The restores that a cluster has accepted, and those that run at a time.
    package var jobs: Int = 50
    package var tasks: Int = 2
    package var jobPollInterval: Duration = .seconds(1)
    /// How long another node's restores count as running after its last sign of life.
    package var leaseTime: Duration = .seconds(10)
    /// How long a job waits for its placeholder.
    package var orderTime: Duration = .seconds(60)
    /// How often a restore begins while the bucket or the cluster fails, and the pause after each failure.
    package var attempts: Int = 10
    package var attemptPause: Duration = .seconds(30)
    package var load: TableLoad.Limits = TableLoad.Limits()

    package init() {}
}

/// The settings, the ports and the open archive that the calls and the restores of a node share.
final class TableBackupContext {
    typealias Opened = (archive: ArchiveReader, deletedTables: [DeletedTable])

    private static let unclaimed: ArchiveFailure = ArchiveFailure(
        .unavailable, "the cluster has not begun its archive yet: see toystore status")

    let settings: ArchiverSettings
    let limits: TableBackupLimits
    let node: any TableBackupPort
    let scratch: any Bucket
    let scheduler: any Scheduler
    let logbook: Logbook
    private let bucket: any Bucket
    /// It is kept, because a new reader lists all points.
    private var reader: ArchiveReader?

    init(
        _ settings: ArchiverSettings, limits: TableBackupLimits, node: any TableBackupPort, bucket: any Bucket,
        scratch: any Bucket, scheduler: any Scheduler
    ) {
        self.settings = settings
        self.limits = limits
        self.node = node
        self.bucket = bucket
        self.scratch = scratch
        self.scheduler = scheduler
        logbook = Logbook(groups: node, scheduler: scheduler)
    }

    /// Gives the logbook's archive, with all points that were announced before the call.
    func openArchive(then next: @escaping ArchiveCompletion<Opened>) {
        let read: ArchiveCompletion<LogbookRows> = unlessFailed(next) { [self] (rows) throws(ArchiveFailure) in
            guard let checkpoint = try rows.records(.checkpoint, as: ArchiveCheckpoint.self).first else {
                throw TableBackupContext.unclaimed
            }
            let label = try ArchiveLabel(checkpoint.label)
            open(label.id) { result in next(result.map { (archive: $0, deletedTables: checkpoint.deletedTables) }) }
        }
        logbook.rows([.checkpoint], then: read)
    }

    /// Forgets the points after damage, because an operator may put other files into the place.
    func note(_ failure: ArchiveFailure) { if failure.kind == .damaged { reader = nil } }

    private func open(_ id: UInt64, then next: @escaping ArchiveCompletion<ArchiveReader>) {
        if let reader, reader.label.id == id { return reader.refresh { next($0.map { reader }) } }
        let opened: ArchiveCompletion<ArchiveReader> = unlessFailed(next) { [self] archive in
            guard archive.label.id == id else {
                let reason = "\(settings.nodeName) sees another archive than the cluster's: check its --archive"
                return next(.failure(ArchiveFailure(.foreign, reason)))
            }
            reader = archive
            next(.success(archive))
        }
        ArchiveReader.open(
            bucket, cipher: settings.cipher, scheduler: scheduler, limits: settings.limits.files, then: opened)
    }
}
