import StateMachines

/// The times at which an active archiver's work is due.
struct ArchiverTimetable {
    var poll: Instant
    var survey: Instant
    var point: Instant
    /// The time from which a note is written just to extend the window.
    var note: Instant
    private(set) var feed: Instant = .distantFuture
    private let settings: ArchiverSettings

    init(_ settings: ArchiverSettings, at now: Instant) {
        self.settings = settings
        poll = now
        survey = now
        point = now
        note = now
    }

    var next: Instant { min(poll, survey, point, feed) }

    mutating func plan(after outcome: PointJob.Outcome) {
        var interval = settings.interval
        if outcome.trouble != nil { interval = min(interval, settings.limits.pauses.upperBound) }
        if outcome.hasMoreSlices { interval = settings.baseInterval }
        if outcome.chain.isFeedBehind { interval = .zero }
        point = outcome.began.advanced(by: interval)
        planFeed(after: outcome.began)
    }

    mutating func planFeed(after last: Instant) {
        feed = last.advanced(by: settings.feedInterval)
    }
}
