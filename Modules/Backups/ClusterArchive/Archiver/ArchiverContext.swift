import Causality
import GroupSnapshots
import KeyQueries
import StateMachines

/// The port from an archiver to its node, behind the gate.
package protocol ArchiverPort: GroupPort {
    /// The number of replicas of a key.
    var ownerCount: Int { get }
    /// The encoded `StoredAccess`, or `nil` if the node has no logins. Equal tokens must give equal bytes.
    var tokens: ByteBuffer? { get }
    var condition: ClusterCondition { get }

    /// Lists plain keys, or reads their feed. It must not go over RPC, which drops the number of silent members.
    func perform(_ query: KeyQuery, then next: @escaping (QueryAnswer) -> Void)
    func observe(_ event: ArchiverEvent)
}

/// What an archiver tells its node, for logs and metrics.
package enum ArchiverEvent: Equatable, Sendable {
    /// A point is in the bucket. It has each strict write that was acknowledged before it began.
    case published(PointName, began: Instant, storedBytes: Int)
    /// Changes were missed, and new bases begin.
    case broke(reason: String)
    case problemChanged(to: ArchiveFailure?)
}

/// The settings and the ports that all jobs of an archiver share.
final class ArchiverContext {
    let settings: ArchiverSettings
    let scheduler: any Scheduler
    let node: any ArchiverPort
    /// The bucket as the driver has given it, and with retries.
    let place: any Bucket
    let bucket: RetryingBucket
    let logbook: Logbook
    let snapshots: SnapshotSource
    /// The longest retention of any member; `nil` while that is not known.
    var retention: Duration?

    init(_ settings: ArchiverSettings, node: any ArchiverPort, place: any Bucket, scheduler: any Scheduler) {
        self.settings = settings
        self.scheduler = scheduler
        self.node = node
        self.place = place
        retention = settings.retention
        bucket = RetryingBucket(place, scheduler: scheduler, limits: settings.limits.files)
        logbook = Logbook(groups: node, scheduler: scheduler)
        snapshots = SnapshotSource(
            groups: node, scheduler: scheduler, databaseRows: settings.databaseRows, limits: settings.limits.snapshots)
    }

    var limits: ArchiverLimits { settings.limits }
    var now: Instant { scheduler.now }

    var vouchedTime: UInt64? {
        let time = scheduler.time
        return time.agreement == .vouched ? time.wall : nil
    }

    /// Counts a failure, and returns the pause before the next attempt.
    func pause(_ backoff: inout Backoff, within pauses: ClosedRange<Duration>) -> Duration {
        var generator = SeededGenerator(seed: scheduler.draw())
        return backoff.fail(base: pauses.lowerBound, limit: pauses.upperBound, using: &generator)
    }
}

extension Duration {
    package var wholeMilliseconds: UInt64 { UInt64(clamping: nanoseconds / 1_000_000) }
}
