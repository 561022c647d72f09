import PlantedBugs
import StateMachines

/// Tells a connection that leaves pauses from one that sends whenever it has a response.
///
/// Time without a request earns credit, and each request spends some. A greedy client that is short of processor time
/// has long pauses too, but short ones between them. So a request that follows at once costs five times as much.
struct Pauses {
    /// The pauses for each step of the ``lead``. A new connection begins with as many, and can reach twice that.
    private static let steadyCount: Int = 6

    /// The demands that wait or are in service.
    private(set) var outstanding: Int = 0
    /// The requests that have followed a pause. Each other one halves it.
    private var pauseCount: Int = Self.steadyCount
    private var credit: Int64 = -PausePrice.least
    private var idleFrom: Instant = .distantFuture

    /// The rounds by which it waits ahead of those that do not pause, from 1 to 3. Greedy clients pause too when their
    /// machine stalls, many at once, but not several times in a row. The steps are few, because clients that always
    /// pause can be the overload too.
    var lead: Int { PlantedBug.stalledClientsPassAsSteady.isPlanted ? 2 : 1 + pauseCount / Self.steadyCount }

    /// Whether each of its last requests has followed a pause.
    var hasAlwaysPaused: Bool { pauseCount == 2 * Self.steadyCount }

    /// Returns the nanoseconds since its last demand has ended.
    func idleTime(at now: Instant) -> Int64 { outstanding == 0 && idleFrom < now ? idleFrom.nanoseconds(to: now) : 0 }

    /// Notes a new demand. Returns whether the connection has paused enough for it.
    mutating func begin(at now: Instant, price: Int64) -> Bool {
        guard outstanding > 0 || idleFrom != .distantFuture else {
            // Nothing is known of a new connection, so it passes unless the others have long pauses.
            outstanding = 1
            return price == PausePrice.least
        }
        let pause: Int64 = idleTime(at: now)
        pauseCount = pause >= PausePrice.least ? min(pauseCount + 1, 2 * Self.steadyCount) : pauseCount / 2
        let cost: Int64 = price + 8 * max(price / 2 - pause, 0)
        credit = max(min(credit + pause, 16 * price) - cost, -6 * PausePrice.least)
        return goOn()
    }

    /// Notes a write whose body has paid for it. Returns whether the connection had paused enough for that.
    mutating func goOn() -> Bool {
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
    private var notedAt: Instant = .zero
    /// The price for connections that have always paused. It rises by only 5 ms in a second, because a slow network
    /// delays clients for longer than a busy machine does.
    private(set) var lasting: Int64 = Self.least

    var nanoseconds: Int64 { max(Self.least, usualPause * 11 / 10) }

    /// Notes the pause before a demand with this much work. The steps are small, so that a moment in which all clients
    /// stall does not raise the price.
    mutating func note(_ pause: Int64, cost: Int, at now: Instant) {
        let step: Int64 = min(max(min(pause, 10 * Self.least) - usualPause, -Self.least / 2), Self.least / 2)
        usualPause += step * Int64(min(cost, 64)) / 256
        lasting = min(nanoseconds, lasting + max(notedAt.nanoseconds(to: now), 0) / 200)
        notedAt = max(notedAt, now)
    }
}
