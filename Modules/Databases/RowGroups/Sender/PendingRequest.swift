import PlantedBugs
import StateMachines

/// A request at its ``GroupSender``, until it has its outcome.
struct PendingRequest {
    let client: UInt64
    var request: GroupRequest
    let arrival: Instant
    /// The attempt that waits for its answer.
    var attempt: (call: UInt64, ticket: Ticket?)?
    /// The session in which an earlier attempt may have been applied.
    var doubt: UInt64?
    /// Since when it has had no attempt. Its patience is for rows, and does not cover that time.
    var heldSince: Instant
    /// The earliest time for its next attempt.
    var restsUntil: Instant
    private(set) var isWithdrawn: Bool = false
    /// The end of the time that it was given for what it outlasts.
    private var extendedUntil: Instant

    init(_ request: GroupRequest, of client: UInt64, at now: Instant) {
        self.client = client
        self.request = request
        arrival = now
        heldSince = now
        restsUntil = now
        extendedUntil = now
    }

    var outlastsOutage: Bool {
        request.outlasts == .outage && !isWithdrawn && !PlantedBug.waiterGivesUpInOutage.isPlanted
    }

    var deadline: Instant {
        max(attempt == nil ? min(end, heldSince.advanced(by: request.timeout)) : end, extendedUntil)
    }

    /// The time from which its program should not begin any more.
    var latestStart: Instant {
        switch request.outlasts {
        case .nothing: end
        case .busyRunner: end.advanced(by: GroupRequest.longestQueueing)
        case .outage: end.advanced(by: GroupRequest.longestWait)
        }
    }

    private var end: Instant { arrival.advanced(by: request.patience + request.timeout) }

    mutating func withdraw(at now: Instant) {
        // It may be overdue, and needs time to fetch its receipt.
        if outlastsOutage { restartTimeout(at: now) }
        isWithdrawn = true
    }

    mutating func restartTimeout(at time: Instant) {
        extendedUntil = max(extendedUntil, time.advanced(by: request.timeout))
    }
}
