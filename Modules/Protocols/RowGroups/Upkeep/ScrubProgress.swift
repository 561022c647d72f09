import StateMachines

/// How far the scrub has read one group, what it has found, and when it goes on.
struct ScrubProgress {
    private static let interval: Duration = .seconds(3600)
    private static let retryDelay: Duration = .seconds(3)

    /// Whether rows were found to be lost. Only a pass that has read all rows since then clears it.
    private(set) var isDamaged: Bool = false
    /// The time from which the next step may begin.
    private(set) var due: Instant = .zero
    private var cursor: ByteBuffer = ByteBuffer()
    /// Whether rows that the current pass has read may have been lost since.
    private var isOutdated: Bool = false

    /// Notes that copies may have been given up, or that the group has got another runner.
    mutating func noteMove() {
        isOutdated = true
        due = .zero
    }

    /// Notes that another program has needed a lost page.
    mutating func noteDamage() {
        if !isDamaged { due = .zero }
        (isDamaged, isOutdated) = (true, true)
    }

    /// Returns the key from which the step reads.
    mutating func beginStep() -> ByteBuffer {
        if cursor.readableBytes == 0 { isOutdated = false }
        return cursor
    }

    mutating func endStep(with outcome: GroupOutcome, at now: Instant) {
        switch outcome {
        case .done(let next):
            (cursor, due) = (next.detached, now)
            if next.readableBytes == 0, !isOutdated { (isDamaged, due) = (false, now.advanced(by: Self.interval)) }
        case .notApplied(let failure), .unknown(let failure):
            // Any other failure proves nothing: an owner that is down may have the page.
            if failure.kind == .damaged { isDamaged = true }
            due = now.advanced(by: Self.retryDelay)
        }
    }
}
