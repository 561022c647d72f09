/// The pace of anti-entropy and of the scrub.
package struct RepairConfiguration: Sendable {
    /// The default ``period``.
    package static let standardPeriod = Duration.seconds(60)
    /// The default ``scrubPeriod``.
    package static let standardScrubPeriod = Duration.seconds(7 * 86_400)

    /// The time within which a node compares its copies with every other owner; `nil` to compare only on command.
    package var period: Duration? = Self.standardPeriod
    /// The time within which the scrub reads every object; `nil` for no scrub.
    package var scrubPeriod: Duration? = Self.standardScrubPeriod
    /// The number of peers with which a node compares at the same time.
    package var concurrency = 4
    /// The time after which a difference is checked again, so that writes in flight are not repaired.
    package var settlingTime = Duration.milliseconds(200)
    /// The time after which a comparison fails if the peer or the store does not answer.
    package var requestTimeout = Duration.seconds(20)
    /// The number of cells after which entries are listed instead; at most `CopyQuery.itemLimit`.
    package var cellLimit = CopyQuery.itemLimit
    /// The number of entries to list at a time: 1 to `HandoffLimits.offerEntries`.
    package var scanLimit = HandoffLimits.offerEntries
    /// The approximate size of a batch of objects, in bytes.
    package var batchBytes = HandoffLimits.batchBytes
    /// The number of bytes of objects to exchange per second; `nil` for no limit.
    package var bytesPerSecond: UInt64?

    /// Whether a peer that returns is compared at once. An operator who wants comparisons rarely does not get those.
    var comparesAfterAbsence: Bool { period.map { $0 < .seconds(86_400) } ?? false }

    /// Creates the standard configuration.
    package init() {}
}
