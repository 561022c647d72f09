import ArchivePlaces
import ClusterArchive
import NodeRequests
import NodeSecurity
import RedisCommands
import Ring
import Synchronization

/// Runs a node's `Archiver` on a thread of its own, so that compression and encryption delay no request. Only a node
/// with `--archive` has one. Any thread may use it.
final class ArchiveDriver: Sendable {
    let loop: JobLoop
    let bucket: PlaceBucket
    let settings: ArchiverSettings
    let observer: ArchiverObserver
    let tableBackups: TableBackupDriver

    init?(_ configuration: ServerConfiguration, name: String, control: ControlRunner, groups: GroupRouter) {
        guard let access = configuration.archive.access else { return nil }
        let ring = control.publishedView.withLock { $0.ring.configuration }
        var settings = ArchiverSettings(
            place: access.place.description, nodeName: name, clusterID: ring.clusterID,
            clusterName: configuration.cluster, databases: DatabaseStep.groups, databaseRows: LastingRows.ranges)
        settings.cipher = access.cipher
        settings.interval = configuration.archive.interval
        settings.retention = configuration.archive.retention
        settings.feedHistory = configuration.feedHistory
        settings.limits = configuration.archive.limits
        self.settings = settings
        loop = JobLoop(time: { [time = control.storage.time] in time.read() })
        bucket = access.makeBucket(loop)
        observer = ArchiverObserver(settings, observers: control.observers)
        tableBackups = TableBackupDriver(settings, bucket: bucket, groups: groups, control: control, on: loop)
    }

    /// Creates the jobs, which their timers keep alive.
    func start(at node: LocalNodeService, security: NodeGuard?) {
        loop.execute { [self] in
            let port = LocalArchiverPort(to: node, security: security, on: loop, observer: observer)
            let archiver = Archiver(settings, node: port, bucket: bucket, scheduler: loop)
            let election = ArchiverElection(of: archiver) {
                let view: ClusterView = node.control.publishedView.withLock { $0 }
                return ArchiverChoice(at: view.own, in: view.ring, isReachable: view.isReachable)
            } changed: { role in
                self.observer.noteNewRole()
                self.tableBackups.note(role)
            }
            election.run()
        }
    }

    /// Abandons the work in progress, without waiting for the place. The next archiver goes on from the logbook.
    func stop() async {
        await loop.shutDown()
        await tableBackups.removeScratch()
    }
}
