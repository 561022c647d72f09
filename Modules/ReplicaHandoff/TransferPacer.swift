public import StateMachines

/// Pauses a node's background work, so that the 99th percentile of its requests' latency stays near its usual value.
///
/// ```
///              work was done, and there are requests
///   running ────────────────────────────────────────► paused
///      ▲                                                │
///      └──────── after bytes ÷ rate, at most 1 s ───────┘
/// ```
/// The *baseline* is the last 5 to 10 seconds of requests without background work. A request is *late* if it takes an
/// eighth longer than their 99th percentile, and more than 2 ms. After each ``window``, the rate rises if fewer than
/// one in a hundred requests were late, and falls if more were. It also falls if more than one in ten exceed the 90th
/// percentile in the same way, because a single slow sync during the baseline would otherwise excuse almost anything.
///
/// A backup restores no missing copy, so it gives way earlier: without the margin of an eighth, and for the median too.
///
/// The rate never falls below ``minimumRate``. After three seconds near it, requests count for the baseline again. So
/// if they have become slow for another reason, such as more clients, the baseline follows them and the rate rises.
public struct TransferPacer: StateMachine, Sendable {
    /// What the pacer is told.
    public enum Event: Sendable {
        /// Requests were answered with these latencies.
        case measured(RequestLatencies)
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
    /// The time without reports of latencies after which work runs at full speed.
    public static let idleTime = Duration.seconds(1)
    /// The lowest rate, in bytes per second.
    public static let minimumRate = Double(2 << 20)
    /// The highest rate, at which a full batch still causes a pause.
    private static let maximumRate = Double(200 << 20)
    /// Shorter pauses are added up, to save timers. Longer ones would let the requests of other nodes time out.
    private static let pauses = Duration.milliseconds(1)...Duration.seconds(1)
    /// The latency in nanoseconds that is never late. On a nearly idle node, any work would exceed the baseline.
    private static let harmlessLatency: Int64 = 2_000_000
    /// The relative change of the rate for each multiple of the allowed number of late requests.
    private static let gain = 0.05
    /// The number of windows in each half of the baseline.
    private static let baselineWindows = 50
    /// The number of windows near the lowest rate after which the queues that faster work has caused are gone.
    private static let settlingWindows = 30

    /// The rate in bytes per second that applies while there are requests.
    public private(set) var rate = 4 * minimumRate
    /// Whether background work has to wait.
    public private(set) var isPaused = false
    private var readyAt = Instant.zero
    private var idleAt = Instant.zero
    /// The time from which requests count as undisturbed. A slow batch can take several windows without a pause.
    private var quietAt = Instant.zero
    /// The time until which a backup counts as running.
    private var backupEndsAt = Instant.zero
    /// The number of consecutive windows near the lowest rate.
    private var slowWindows = 0
    private var current = Window(began: .zero)
    private var baseline = (older: RequestLatencies(), newer: RequestLatencies(), windows: 0)

    private struct Window {
        let began: Instant
        var latencies = RequestLatencies()
        var hasPaused = false
    }

    /// Creates a pacer that has seen no requests.
    public init() {}

    /// The end of the pause.
    public var nextDeadline: Instant? { isPaused ? readyAt : nil }

    /// Returns how many bytes a batch should have at most. A request may have to wait for a whole batch, so batches
    /// shrink with the rate.
    public func batchByteLimit(at now: Instant) -> Int {
        now < idleAt ? max(Int(rate) / 128, 64 << 10) : .max
    }

    /// Handles an event in O(1).
    public mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        switch consume event {
        case .measured(let latencies):
            if now < idleAt {
                current.latencies.merge(latencies)
                if current.began.advanced(by: Self.window) <= now { endWindow(at: now) }
            } else {
                // These requests may have met work at full speed, so they do not count.
                current = Window(began: now)
            }
            idleAt = now.advanced(by: Self.idleTime)
        case .worked(let byteCount):
            charge(byteCount, at: now, into: &effects)
        case .backedUp(let byteCount):
            backupEndsAt = now.advanced(by: Self.idleTime)
            charge(byteCount, at: now, into: &effects)
        }
    }

    /// Ends the pause if it is time.
    public mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        guard isPaused, readyAt <= now else { return }
        isPaused = false
        effects.emit(.resume)
    }

    private mutating func charge(_ byteCount: Int, at now: Instant, into effects: inout Effects<Effect>) {
        guard now < idleAt, byteCount > 0 else { return }
        let cost = min(Double(byteCount) / rate * 1e9, Double(Self.pauses.upperBound.nanoseconds))
        readyAt = min(
            max(readyAt, now).advanced(byNanoseconds: Int64(cost)), now.advanced(by: Self.pauses.upperBound))
        guard !isPaused, now.advanced(by: Self.pauses.lowerBound) <= readyAt else { return }
        isPaused = true
        current.hasPaused = true
        quietAt = readyAt.advanced(by: Self.idleTime)
        effects.emit(.pause)
    }

    private mutating func endWindow(at now: Instant) {
        let ended = current
        current = Window(began: now, hasPaused: isPaused)
        guard ended.latencies.count > 0 else { return }
        slowWindows = rate < 2 * Self.minimumRate ? slowWindows + 1 : 0
        if quietAt <= now || slowWindows > Self.settlingWindows {
            if baseline.windows == Self.baselineWindows {
                baseline = (baseline.newer, RequestLatencies(), 0)
            }
            baseline.newer.merge(ended.latencies)
            baseline.windows += 1
        }
        guard ended.hasPaused else { return }
        var usual = baseline.older
        usual.merge(baseline.newer)
        let isBackup = now < backupEndsAt
        /// Returns the number of late requests, as a multiple of the number that a percentile allows.
        func lateness(at percent: Int) -> Double {
            let limit = usual.percentile(percent) / 8 * (isBackup ? 8 : 9)
            let late = ended.latencies.count(above: max(limit, Self.harmlessLatency))
            return Double(100 * late) / Double(ended.latencies.count * (100 - percent))
        }
        let worst = max(isBackup ? lateness(at: 50) : 0, lateness(at: 90), lateness(at: 99))
        // One slow sync delays many requests, so a single window can at most halve the rate.
        let divisor = min(1 + Self.gain * (worst - 1), 2)
        rate = min(max(rate / divisor, Self.minimumRate), Self.maximumRate)
    }
}
