import StateMachines

/// Whether a node answers, as far as the client's own requests and probes show.
///
/// ```
/// responsive ──no answer to anything within the limit──► silent
///      │ ▲◄──────────────────any answer────────────────────┤
///      │ └───────any answer─────── down ◄──failure─────────┘
///      └────────failure────────────►┘
/// ```
package struct NodeHealth: Sendable {
    /// The conditions, from the best to the worst.
    package enum Condition: Comparable, Sendable {
        case responsive, silent, down
    }

    /// The first and the longest pause between two probes of a node that is down, in nanoseconds.
    private static let pauses: ClosedRange<Int64> = 100_000_000...3_200_000_000

    /// Whether a probe is in flight.
    package var isProbed = false
    /// The time of the first request since the last answer.
    private var waitingSince: Instant?
    /// The time of the next probe, if the node is down.
    private var nextProbe: Instant?
    private var pause = Self.pauses.lowerBound

    /// Creates the health of a node. One that is not presumed to be up counts as down, and is due for a probe.
    package init(isPresumedUp: Bool) {
        nextProbe = isPresumedUp ? nil : .zero
    }

    package mutating func sent(at now: Instant) {
        waitingSince = waitingSince ?? now
    }

    package mutating func answered() {
        (waitingSince, nextProbe, pause) = (nil, nil, Self.pauses.lowerBound)
    }

    /// Records that there is no connection. The many requests that one lost connection ends count as one failure.
    package mutating func failed(at now: Instant) {
        guard nextProbe.map({ $0 <= now }) ?? true else { return }
        nextProbe = now.advanced(byNanoseconds: pause)
        pause = min(pause * 2, Self.pauses.upperBound)
    }

    package func condition(at now: Instant, silenceLimit: Int64) -> Condition {
        if nextProbe != nil { return .down }
        return hasWaited(silenceLimit, at: now) ? .silent : .responsive
    }

    /// Returns whether to probe the node. After half of the limit, a probe keeps a node from counting as silent just
    /// because its only request is slow.
    package func needsProbe(at now: Instant, silenceLimit: Int64) -> Bool {
        !isProbed && (nextProbe.map { $0 <= now } ?? hasWaited(silenceLimit / 2, at: now))
    }

    private func hasWaited(_ nanoseconds: Int64, at now: Instant) -> Bool {
        waitingSince.map { $0.nanoseconds(to: now) >= nanoseconds } ?? false
    }
}
