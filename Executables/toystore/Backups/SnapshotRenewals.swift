import Backup
import StateMachines
import Synchronization

/// Keeps the snapshots of a backup, which their members remove if they are idle for too long.
///
/// A snapshot counts from its member's answer on, because a slow member may take longer than that for its own. That
/// member is not asked meanwhile: each request would block one of its threads.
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

    /// Sends the renewals until the task is cancelled. A member that does not answer delays the others by `timeout`.
    func run(over links: MemberLinks, every interval: Duration, timeout: Duration) async {
        while (try? await Task.sleep(for: interval)) != nil {
            _ = await links.ask(all: requests.withLock { $0 }, in: links.cluster, within: timeout)
        }
    }
}
