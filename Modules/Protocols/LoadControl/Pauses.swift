import StateMachines

/// Tells a connection that leaves pauses from one that sends whenever it has a response.
///
/// Time without a request earns credit, and each request spends some. A single pause is not enough, because a greedy
/// client that is short of processor time has those too.
struct Pauses {
    /// The demands that wait or are in service.
    private(set) var outstanding: Int = 0
    private var credit: Int64 = PausePrice.least
    private var idleFrom: Instant = .distantFuture

    /// Returns the nanoseconds since its last demand has ended.
    func idleTime(at now: Instant) -> Int64 { outstanding == 0 && idleFrom < now ? idleFrom.nanoseconds(to: now) : 0 }

    /// Notes a new demand. Returns whether the connection has paused enough for it.
    mutating func begin(at now: Instant, price: Int64) -> Bool {
        credit = max(min(credit + idleTime(at: now), 4 * price) - price, -10 * PausePrice.least)
        outstanding += 1
        return credit >= 0
    }

    /// Notes the end of a demand. Time counts as a pause from `idleFrom` on.
    mutating func end(idleFrom: Instant) {
        outstanding -= 1
        self.idleFrom = idleFrom
    }
}

/// The pause that one request needs on average. Under overload, it is longer than that of most requests: the network
/// and busy processors delay greedy clients too.
struct PausePrice {
    /// In nanoseconds.
    static let least: Int64 = 10_000_000

    private var usualPause: Int64 = 0

    var nanoseconds: Int64 { max(Self.least, usualPause * 5 / 4) }

    /// Notes the pause before a demand with this much work.
    mutating func note(_ pause: Int64, cost: Int) {
        usualPause += (min(pause, 10 * Self.least) - usualPause) * Int64(min(cost, 64)) / 256
    }
}
