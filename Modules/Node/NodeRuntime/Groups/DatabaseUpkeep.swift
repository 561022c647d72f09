import RedisCommands
import StateMachines

/// Decides when a node visits each database of the atomic Redis port, to free what has expired without a client's read.
/// No result depends on it.
struct DatabaseUpkeep {
    private struct Times {
        var visit: Instant
        var sweep: Instant
        var isVisited: Bool = false
    }

    /// The time from a write to the next visit, which finds out whether it has set an expiry.
    private static let delay: Duration = .milliseconds(100)
    /// The longest time between visits. Another runner may have written.
    private static let interval: Duration = .seconds(10)
    private static let sweepInterval: Duration = .seconds(3600)

    private var times: [Times]

    init(at now: Instant) {
        times = DatabaseStep.databases.map { _ in Times(visit: now, sweep: now.advanced(by: Self.sweepInterval)) }
    }

    var nextDeadline: Instant? { times.lazy.filter { !$0.isVisited }.map(\.visit).min() }

    mutating func noteChange(of database: Int, at now: Instant) { visit(database, by: now.advanced(by: Self.delay)) }

    /// Returns the databases whose time has come.
    mutating func takeDue(at now: Instant) -> [Int] {
        let due: [Int] = times.indices.filter { times[$0].visit <= now && !times[$0].isVisited }
        for database in due { times[database].visit = now.advanced(by: Self.interval) }
        return due
    }

    /// Notes that a visit has begun, and returns whether a full sweep is due too.
    mutating func beginVisit(of database: Int, at now: Instant) -> Bool {
        times[database].isVisited = true
        guard times[database].sweep <= now else { return false }
        times[database].sweep = now.advanced(by: Self.sweepInterval)
        return true
    }

    /// Takes the reply of `DatabaseStep.Work.expire`; `nil` if that has failed.
    mutating func endVisit(of database: Int, with reply: Reply?, at now: Instant) {
        times[database].isVisited = false
        guard case .integer(let milliseconds) = reply ?? .integer(1000) else { return }
        let wait: Duration =
            milliseconds == 0 ? .zero : min(max(.milliseconds(milliseconds), Self.delay), Self.interval)
        visit(database, by: now.advanced(by: wait))
    }

    private mutating func visit(_ database: Int, by time: Instant) {
        times[database].visit = min(times[database].visit, time)
    }
}
