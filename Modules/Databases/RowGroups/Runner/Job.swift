import StateMachines

/// A question that a runner answers after a batch.
struct Job: Sendable {
    enum Work: Sendable {
        case renew(epoch: UInt64, keeping: [UInt64])
        case run(GroupQuestion.Attempt)
    }

    /// Counts the runner's jobs in the order of their arrival.
    let serial: UInt64
    let caller: GroupCaller
    let sender: UInt64
    let call: UInt64
    let arrival: Instant
    let work: Work
    /// Whether a ``WriteHold`` has stopped it.
    var wasHeld: Bool = false

    var attempt: GroupQuestion.Attempt? {
        if case .run(let attempt) = work { attempt } else { nil }
    }

    var isDeferred: Bool { attempt?.isDeferred == true }
    var request: RequestID? { attempt.map { RequestID(sender: sender, number: $0.number) } }

    var byteCount: Int {
        switch work {
        case .renew(_, let keeping): 8 * keeping.count
        case .run(let attempt): attempt.program.readableBytes
        }
    }

    /// Its place among waiting jobs: when it has arrived at its sender, so that a failover keeps the order.
    var rank: (Instant, UInt64) { (arrival.advanced(by: .zero - (attempt?.age ?? .zero)), serial) }
    var endOfPatience: Instant { arrival.advanced(by: attempt?.patience ?? .zero) }
    /// The time from which it must not begin.
    var end: Instant { attempt.map { arrival.advanced(by: $0.lifetime) } ?? .distantFuture }
}
