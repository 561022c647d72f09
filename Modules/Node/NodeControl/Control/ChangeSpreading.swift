import StateMachines

/// Decides when a node passes on its changed membership.
///
/// A join changes the records of most members, and each exchange has all records. So a large cluster passes on several
/// changes together, or else the traffic of each member would grow with the square of their number.
struct ChangeSpreading {
    /// Up to so many members, each change is passed on at once.
    private static let fewMembers: Int = 16
    /// The least time between two rounds of exchanges, for each further member.
    private static let pause: Duration = .milliseconds(3)

    private var pauseEnd: Instant = .zero
    private var hasNews: Bool = false

    var nextDeadline: Instant? { hasNews ? pauseEnd : nil }

    mutating func noteChange() { hasNews = true }

    /// Returns whether a round begins now.
    mutating func beginRound(among members: Int, at now: Instant) -> Bool {
        guard hasNews, pauseEnd <= now else { return false }
        (hasNews, pauseEnd) = (false, now.advanced(by: Self.pause * max(members - Self.fewMembers, 0)))
        return true
    }
}
