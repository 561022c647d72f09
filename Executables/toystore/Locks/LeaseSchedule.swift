/// When a lock is renewed, and when its command has to end if that fails.
struct LeaseSchedule {
    /// When the command gets SIGTERM and SIGKILL.
    struct Deadlines: Equatable {
        let terminate: Duration
        let kill: Duration
    }

    static let timesToLive: ClosedRange<Duration> = .seconds(5) ... .seconds(3600)
    /// The cluster's clock is exact to a second, and killing takes a moment.
    private static let margin: Duration = .seconds(2)

    let timeToLive: Duration

    /// The time between two renewals, and between the two signals.
    var interval: Duration { min(timeToLive / 6, .seconds(10)) }

    /// Returns the deadlines after a successful renewal that was sent at this time.
    func deadlines(renewedAt sent: Duration) -> Deadlines {
        let kill: Duration = sent + timeToLive - Self.margin
        return Deadlines(terminate: kill - interval, kill: kill)
    }

    /// Returns the deadlines if the lock is gone. Another holder may be at work already, so they are short.
    func deadlines(lostAt now: Duration, renewedAt sent: Duration) -> Deadlines {
        let kill: Duration = min(now + .seconds(1), deadlines(renewedAt: sent).kill)
        return Deadlines(terminate: min(now, kill), kill: kill)
    }
}
