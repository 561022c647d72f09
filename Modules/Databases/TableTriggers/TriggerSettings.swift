import TableEngine

package struct TriggerSettings: Equatable, Sendable {
    package static let batchSizes: ClosedRange<Int> = 1...1000
    package static let leases: ClosedRange<Duration> = TriggerCheckpoint.leases

    package var batchSize: Int = 100
    /// The time that the function has for a batch.
    package var timeout: Duration = .seconds(60)
    /// The number of failures after which a record is skipped.
    package var attemptLimit: Int?
    package var lease: Duration = .seconds(15)
    /// Whether a new name skips the records that the stream has already.
    package var beginsAtEnd: Bool = false

    package init() {}

    package var renewalPeriod: Duration { lease / 6 }
    /// The time from sending a swap until the function has to end. The rest of the lease is for ``grace``, and for
    /// clocks with different rates.
    var tenure: Duration { lease * 3 / 4 }
    /// The time that a driver may take to end a function.
    package var grace: Duration { min(lease / 10, .seconds(2)) }
}
