public import StateMachines

/// Pauses a node's background work, so that the latency of its requests stays near its usual value.
///
/// ```
///              work was done, and there are requests
///   running ────────────────────────────────────────► paused
///      ▲                                                │
///      └──────── after bytes ÷ rate, and any rest ──────┘
/// ```
/// All members that have requests rest at the same time, for half a second in every 1.9. The requests of the last few
/// rests are the *baseline*. So it follows the load, the speed of the machine and the cost of an extra copy of each
/// write, but does not include paced work, not even that of other members.
///
/// After each ``window``, the rate falls if the median, the 90th or the 99th percentile is more than a margin above
/// that of the baseline and above 2 ms. Otherwise it rises. It starts at its floor, and returns there while there is
/// too little work to test it.
///
/// | work | margin | standard floor |
/// |---|---|---|
/// | transfers and repair | 10 % | 2 MiB/s |
/// | backups, which restore no missing copy | 5 % | 512 KiB/s |
///
/// During a transfer, a backup gets at least the transfer's rate.
@available(*, deprecated, message: "A node paces its background work with a duty cycle, and does not use this type.")
public struct TransferPacer: StateMachine, Sendable {
    /// What the pacer is told.
    public enum Event: Sendable {
        /// Requests were answered with these latencies, within one ``TransferPacer/window``. The members' common time
        /// is in milliseconds since 1970.
        case measured(RequestLatencies, clusterTime: UInt64)
        /// Background work was done that costs as much as sending this number of bytes.
        case worked(byteCount: Int)
        /// This number of bytes was read for a backup.
        case backedUp(byteCount: Int)
    }

    /// What the pacer wants done.
    public enum Effect: Equatable, Sendable {
        /// Start no further background work.
        case pause
        /// Start the work that has waited.
        case resume
    }

    /// The minimum time between two changes of the rate. Latencies need not be reported more often.
    public static let window = Duration.milliseconds(100)
    /// The floor of transfers unless another one is given, in bytes per second.
    public static let standardFloor = 2 << 20
    /// The possible floors, in bytes per second. With a lower one, a chunk of a backup would need too long a pause.
    public static let floors = 1 << 20...64 << 20
    /// The time without reports of latencies after which work runs at full speed.
    public static let idleTime = Duration.seconds(1)
    /// Shorter pauses are added up, to save timers. Longer ones would let the requests of other nodes time out. A rest
    /// may follow.
    private static let pauses = Duration.milliseconds(1)...Duration.seconds(1)
    /// The time in which each half of the baseline is collected.
    private static let baselineTime = Duration.seconds(5)

    /// Whether background work has to wait.
    public private(set) var isPaused = false
    private(set) var transfers: RateController
    private(set) var backups: RateController
    private var readyAt = Instant.zero
    private var idleAt = Instant.zero
    /// The last time at which requests were reported that lay within a rest.
    private var undisturbedAt = Instant.zero
    private var rests = RestSchedule()
    private var current = (began: Instant.zero, latencies: RequestLatencies())
    private var baseline = (older: RequestLatencies(), newer: RequestLatencies())

    /// Creates a pacer that has seen no requests.
    ///
    /// - Parameter floor: The bytes per second below which transfers are not slowed between the rests; limited to
    ///   ``floors``. That of backups is a quarter of it.
    public init(floor: Int = Self.standardFloor) {
        let floor = Double(min(max(floor, Self.floors.lowerBound), Self.floors.upperBound))
        transfers = RateController(minimum: floor, margin: 0.1)
        backups = RateController(minimum: floor / 4, margin: 0.05)
    }

    /// The end of the pause.
    public var nextDeadline: Instant? { isPaused ? readyAt : nil }

    /// Returns how many bytes a batch should have at most. A request may have to wait for a whole batch, so batches
    /// shrink with the rate.
    public func batchByteLimit(at now: Instant) -> Int {
        now < idleAt ? max(Int(transfers.rate) / 128, 64 << 10) : .max
    }

    /// Handles an event in O(1).
    public mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        switch consume event {
        case .measured(let latencies, let clusterTime):
            rests.align(with: clusterTime, at: now)
            if now < idleAt {
                count(latencies, at: now)
            } else {
                // These requests may have met work at full speed, and earlier ones say nothing about the new load.
                (current, undisturbedAt) = ((now, RequestLatencies()), now)
                baseline = (RequestLatencies(), RequestLatencies())
                transfers.restart(at: 0)
                backups.restart(at: 0)
            }
            idleAt = now.advanced(by: Self.idleTime)
        case .worked(let byteCount):
            guard let cost = pause(for: byteCount, rate: transfers.rate, at: now, into: &effects) else { return }
            transfers.paused(for: cost, until: readyAt)
        case .backedUp(let byteCount):
            // A pause stops all work, so the long ones of a slow backup would hold up a transfer.
            let rate = max(backups.rate, transfers.isWorking(at: now) ? transfers.rate : 0)
            guard let cost = pause(for: byteCount, rate: rate, at: now, into: &effects) else { return }
            backups.paused(for: cost, until: readyAt)
        }
    }

    /// Ends the pause if it is time.
    public mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        guard isPaused, readyAt <= now else { return }
        isPaused = false
        effects.emit(.resume)
    }

    /// Delays further work by the time that these bytes take. Returns it in nanoseconds, or `nil` if work is not paced.
    private mutating func pause(
        for byteCount: Int, rate: Double, at now: Instant, into effects: inout Effects<Effect>
    ) -> Int64? {
        guard now < idleAt, byteCount > 0 else { return nil }
        let cost = Int64(min(Double(byteCount) / rate * 1e9, Double(Self.pauses.upperBound.nanoseconds)))
        let end = max(readyAt, now).advanced(byNanoseconds: cost)
        readyAt = rests.workingTime(from: min(end, now.advanced(by: Self.pauses.upperBound)))
        if !isPaused, now.advanced(by: Self.pauses.lowerBound) <= readyAt {
            isPaused = true
            effects.emit(.pause)
        }
        return cost
    }

    private mutating func count(_ latencies: RequestLatencies, at now: Instant) {
        guard latencies.count > 0 else { return }
        let isUndisturbed = rests.isQuiet(from: latencies.began, to: latencies.ended)
        if isUndisturbed { undisturbedAt = now }
        // Requests that outlast a rest may have waited behind background work, but not if that has long been minimal.
        let acceptsSlowRequests =
            max(transfers.rate, backups.rate) < 2 * transfers.minimum
            && undisturbedAt.advanced(by: Self.baselineTime * 2) <= now
        if isUndisturbed || acceptsSlowRequests && rests.isQuiet(from: latencies.ended, to: latencies.ended) {
            if baseline.newer.count > 0, baseline.newer.began.advanced(by: Self.baselineTime) <= now {
                baseline = (baseline.newer, RequestLatencies())
            }
            baseline.newer.merge(latencies)
            return
        }
        current.latencies.merge(latencies)
        guard current.began.advanced(by: Self.window) <= now else { return }
        var usual = baseline.older
        usual.merge(baseline.newer)
        transfers.endWindow(current.latencies, since: current.began, usual: usual, at: now)
        backups.endWindow(current.latencies, since: current.began, usual: usual, at: now)
        current = (now, RequestLatencies())
    }
}
