import ClusterBackup
import CommandSupport
import StateMachines
import Synchronization

/// Keeps the snapshots of a backup, which their members remove if they are idle for too long.
///
/// The renewals of a snapshot begin with its member's answer, because another member may take its own for longer than
/// that. They do not begin earlier: while a member takes a snapshot, each renewal blocks one of its threads.
final class SnapshotRenewals: Sendable {
    /// At this interval, a lost renewal does no harm.
    static let standardInterval: Duration = SnapshotKeeper.timeout / 4

    private let requests: Mutex<[BackupRequest]> = Mutex([])

    /// Begins to renew the snapshot that a response reports, if it reports one.
    func note(_ response: BackupResponse, to request: BackupRequest) {
        guard case .snapshot = response, case .snapshot(let id, .take) = request.operation else { return }
        requests.withLock { $0.append(BackupRequest(.snapshot(id, .renew), to: request.member)) }
    }

    /// Renews only the snapshots that a session still needs.
    func keepOnly(thoseOf session: BackupSession) {
        requests.withLock { $0 = session.renewals }
    }

    /// Sends the renewals until the task is cancelled. A member that does not answer delays the others by one standard
    /// interval, which their snapshots outlast.
    func run(over links: MemberLinks, every interval: Duration) async {
        // A member gives no notice before it removes an idle snapshot, so there is no event to wait for.
        while (try? await Task.sleep(for: interval)) != nil {
            _ = await links.ask(all: requests.withLock { $0 }, in: links.cluster, within: Self.standardInterval)
        }
    }
}
