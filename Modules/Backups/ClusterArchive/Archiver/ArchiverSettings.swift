import GroupSnapshots
import StateMachines

/// What a node's archiver is to do.
package struct ArchiverSettings: Sendable {
    /// The place as operators see it, without secrets.
    package var place: String
    package var nodeName: String
    package var clusterID: UInt64
    package var clusterName: String
    package var cipher: (any Cipher)?
    package var interval: Duration = .seconds(10)
    package var retention: Duration = .seconds(7 * 86_400)
    /// How long the members keep tombstones for a feed.
    package var feedHistory: Duration = .seconds(900)
    package var limits: ArchiverLimits = ArchiverLimits()
    /// The groups of the databases, by their numbers, and the keys that are archived of each.
    let databases: [ByteBuffer]
    let databaseRows: [KeyRange]

    package init(
        place: String, nodeName: String, clusterID: UInt64, clusterName: String, databases: [ByteBuffer],
        databaseRows: [KeyRange]
    ) {
        self.place = place
        self.nodeName = nodeName
        self.clusterID = clusterID
        self.clusterName = clusterName
        self.databases = databases
        self.databaseRows = databaseRows
    }

    /// The time between points while a base advances.
    var baseInterval: Duration { min(interval, limits.baseInterval) }
    /// The longest time between two reads of the feed.
    var feedInterval: Duration { max(feedHistory / 3, baseInterval) }
    /// How long a point reads the feed: at least as long as its changes took to accumulate.
    var feedTime: Duration { max(min(interval, feedInterval), limits.feedTime) }

    /// Returns the sentence by which any node shows a problem of this one.
    package func describe(_ problem: ArchiveFailure) -> String { "\(nodeName), archiving to \(place): \(problem)" }
}

/// The sizes and times of an archiver.
package struct ArchiverLimits: Sendable {
    package var files: ArchiveFileLimits = ArchiveFileLimits()
    package var snapshots: SnapshotLimits = SnapshotLimits()
    /// The time between two looks at the orders in the logbook.
    package var pollInterval: Duration = .seconds(2)
    package var baseInterval: Duration = .seconds(10)
    /// The least time for the feed in a point. It must be well below the shortest gap.
    package var feedTime: Duration = .seconds(15)
    package var noteInterval: Duration = .seconds(60)
    /// The time between two comparisons of the place with the logbook.
    package var surveyInterval: Duration = .seconds(300)
    /// It must be well below the lease of an archive pin.
    package var renewalInterval: Duration = .seconds(180)
    package var retirementInterval: Duration = .seconds(600)
    /// The time after which all files are listed even if none was retired.
    package var sweepInterval: Duration = .seconds(6 * 3600)
    /// The first and the longest pause after a failure.
    package var pauses: ClosedRange<Duration> = Duration.seconds(1)...Duration.seconds(30)
    /// The same for an archiver that was deposed, and for a part whose uploads were in vain.
    package var rivalPauses: ClosedRange<Duration> = Duration.seconds(20)...Duration.seconds(600)
    package var partPauses: ClosedRange<Duration> = Duration.seconds(10)...Duration.seconds(3600)
    package var readAttempts: Int = 3
    package var pageKeys: Int = 1000
    /// The least weight of a point with changes, and the least weight for which a round of bases begins.
    package var pointWeight: Int = 16 << 10
    package var roundWeight: Int = 4 << 20

    package init() {}

    /// Returns how much older than the present the last point or note may be before points count as stopped.
    package func patience(at interval: Duration) -> Duration { interval * 3 + noteInterval * 2 }

    /// Limits for an interval of about a second and a few rows, for tests and the simulator.
    package static var tiny: ArchiverLimits {
        var limits = ArchiverLimits()
        limits.files = .tiny
        limits.files.retries = 1
        limits.snapshots.batchBytes = 200
        limits.pollInterval = .milliseconds(500)
        limits.baseInterval = .milliseconds(40)
        limits.feedTime = .milliseconds(1500)
        limits.noteInterval = .seconds(5)
        limits.surveyInterval = .seconds(15)
        limits.renewalInterval = .seconds(5)
        limits.retirementInterval = .seconds(2)
        limits.sweepInterval = .seconds(30)
        limits.pauses = Duration.milliseconds(100)...Duration.seconds(2)
        limits.rivalPauses = Duration.seconds(2)...Duration.seconds(16)
        limits.partPauses = Duration.seconds(1)...Duration.seconds(16)
        limits.pageKeys = 4
        limits.pointWeight = 1000
        limits.roundWeight = 6000
        return limits
    }
}
