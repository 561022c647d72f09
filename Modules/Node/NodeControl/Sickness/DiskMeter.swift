import StateMachines

/// Measures how long a node's disk takes. The driver feeds it, and gives the control plane its readings.
package struct DiskMeter: Sendable {
    /// All times are in nanoseconds.
    package struct Reading: Equatable, Sendable {
        /// For how long the oldest unfinished work has waited.
        var stall: Int64 = 0
        /// The quickest of the last commits, by which a node judges itself.
        var quickest: Int64 = 0
        /// The slowest of them, or the stall, with which others compare themselves; `nil` for an idle disk.
        var slowest: Int64?

        /// Whether the stall is a problem for the operator, whatever the other disks do.
        package var isHanging: Bool { stall >= 20_000_000_000 }
    }

    /// The time for which commits count against this node. For others they count twice as long, so that of several slow
    /// disks the last one to fall idle does not look like the only one.
    private static let memory: Int64 = 5_000_000_000
    /// A larger commit counts with its time for this many bytes.
    private static let commitBytes: Int = 1 << 20

    /// When each piece of unfinished work has begun. A thread has at most one.
    private var unfinished: [Instant] = []
    private var commits: (Int64, Int64, Int64) = (0, 0, 0)
    private var lastCommit: Instant?

    package init() {}

    package mutating func beginWork(at now: Instant) { unfinished.append(now) }

    package mutating func endWork(since began: Instant) {
        if let index = unfinished.firstIndex(of: began) { unfinished.remove(at: index) }
    }

    package mutating func noteCommit(of byteCount: Int, since began: Instant, at now: Instant) {
        let time = began.nanoseconds(to: now) / Int64(1 + byteCount / Self.commitBytes)
        commits = (time, commits.0, commits.1)
        lastCommit = now
    }

    package func reading(at now: Instant) -> Reading {
        let stall: Int64? = unfinished.first.map { max($0.nanoseconds(to: now), 0) }
        let idle: Int64 = lastCommit?.nanoseconds(to: now) ?? .max
        return Reading(
            stall: stall ?? 0, quickest: idle < Self.memory ? min(commits.0, commits.1, commits.2) : 0,
            slowest: idle < 2 * Self.memory || stall != nil ? max(commits.0, commits.1, commits.2, stall ?? 0) : nil)
    }
}
