import PlantedBugs

/// The time by which points age, in milliseconds since 1970. It follows the cluster's at no more than twice the real
/// speed, so neither a jump of all clocks nor a long outage retires the window at once.
struct RetentionClock: Equatable, Sendable {
    /// It is 0 until the first reading.
    var time: UInt64 = 0
    /// For how long it has been behind the cluster's time.
    var behindFor: UInt64 = 0

    /// Follows a vouched time, and returns the time at which the window begins.
    mutating func advance(to wall: UInt64, after elapsed: UInt64, retention: UInt64) -> UInt64 {
        // By then, all points from before a jump are really older than the retention.
        let catchesUp = time == 0 || behindFor >= retention || PlantedBug.retentionFollowsClockJump.isPlanted
        time = max(time, catchesUp ? wall : min(wall, time + 2 * elapsed))
        behindFor = time < wall ? behindFor + elapsed : 0
        return max(min(time, wall), retention) - retention
    }
}
