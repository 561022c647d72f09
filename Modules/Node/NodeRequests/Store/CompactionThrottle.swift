import StateMachines

/// Limits the time that a busy store spends on compaction beyond what its writes require.
///
/// Writes wait for a step of compaction to end. Without a limit, each moment without a write would begin another step,
/// and every write would be slow until all garbage is gone.
struct CompactionThrottle {
    /// The number of commits in a second from which the store is busy.
    private static let busyCommits = 50
    /// After a step, a busy store rests this many times as long, but at most for ``longestRest``.
    private static let restFactor: Int64 = 49
    private static let longestRest = Duration.seconds(1)
    /// Each search for garbage asks the file system for its free space.
    private static let restWithoutWork: Duration = .milliseconds(100)

    /// The commits in the last whole second, and since.
    private var commits = (earlier: 0, recent: 0)
    private var readyAt = Instant.zero

    var isBusy: Bool { max(commits.earlier, commits.recent) >= Self.busyCommits }

    mutating func countCommit() {
        commits.recent += 1
    }

    /// Begins the next second.
    mutating func tick() {
        commits = (commits.recent, 0)
    }

    /// Returns whether a step may begin.
    func allowsStep(at now: Instant) -> Bool { !isBusy || readyAt <= now }

    /// Records a step, and whether it has left work.
    mutating func charge(from began: Instant, to now: Instant, hasMore: Bool) {
        let rest = min(began.nanoseconds(to: now) * Self.restFactor, Self.longestRest.nanoseconds)
        readyAt = now.advanced(byNanoseconds: hasMore ? rest : max(rest, Self.restWithoutWork.nanoseconds))
    }
}
