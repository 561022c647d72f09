import ClusterArchive

/// The sizes and times of following and promoting.
package struct FollowerLimits: Sendable {
    /// The size, the rate and the retries of requests, for parts of all kinds.
    package var requests: TableLoad.Limits = TableLoad.Limits()
    /// The limits with which a promotion opens the archive.
    package var files: ArchiveFileLimits = ArchiveFileLimits()
    package var listedKeys: Int = 1000
    /// How often a merge is repeated for a member that serves another follower.
    package var busyRetries: Int = 10
    /// The shortest pause between two looks at the archive. It doubles with each failure in a row.
    package var pause: Duration = .seconds(1)
    /// The longest pause during an outage, and after any other failure, whose repetition may read much in vain.
    package var outagePause: Duration = .seconds(8)
    package var failurePause: Duration = .seconds(300)
    package var heartbeat: Duration = .seconds(10)
    /// How long a promotion waits for a follower to do what it cannot, and for members to learn their role.
    package var grace: Duration = .seconds(5)

    package init() {}
}
