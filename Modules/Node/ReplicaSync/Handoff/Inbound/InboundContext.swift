import StateMachines

/// What the bulk copies and the pulls of an ``InboundTransfer`` share.
struct InboundContext: Sendable {
    let configuration: InboundTransferConfiguration
    var tickets: TicketSource = TicketSource()
    var throttle: Throttle
    var meter: InboundMeter = InboundMeter()
    private var generator: SeededGenerator

    init(_ configuration: InboundTransferConfiguration, seed: UInt64) {
        self.configuration = configuration
        throttle = Throttle(bytesPerSecond: configuration.bytesPerSecond)
        generator = SeededGenerator(seed: seed)
    }

    /// Counts a failure, and returns the time of the next attempt.
    mutating func fail(_ backoff: inout Backoff, at now: Instant) -> Instant {
        backoff.fail(at: now, configuration.backoff, using: &generator)
    }

    /// Does the same for a costly attempt that is unlikely to succeed before an operator acts.
    mutating func failForLong(_ backoff: inout Backoff, at now: Instant) -> Instant {
        var delays = configuration.backoff
        delays.limit *= 4
        return backoff.fail(at: now, delays, using: &generator)
    }
}
