import StateMachines

/// Decides which records a store keeps from being reaped: those that it has written since the earliest read of a feed
/// within the history.
struct ReapHold {
    private let history: Duration
    /// The end of the log at the first read in each sixteenth of the history, and the time of that read.
    private var reads: [(sequence: UInt64, time: Instant)] = []

    init(history: Duration) {
        self.history = history
    }

    /// The sequence number after which no record may be reaped.
    var sequence: UInt64 { reads.first?.sequence ?? .max }

    /// One sixteenth is for the later reads of a slot, and one for a position that was taken from a tail.
    var nextLapse: Instant? { reads.first?.time.advanced(by: history + history / 8) }

    mutating func noteRead(upTo sequence: UInt64, at now: Instant) {
        if reads.last.map({ $0.time.advanced(by: history / 16) < now }) ?? true { reads.append((sequence, now)) }
    }

    /// Forgets the reads that are older than the history, and returns whether there were any.
    mutating func expire(at now: Instant) -> Bool {
        let count: Int = reads.count
        while let lapse = nextLapse, lapse <= now { reads.removeFirst() }
        return reads.count < count
    }
}
