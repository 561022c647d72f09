import ReplicaHandoff

/// The pace of anti-entropy and of the scrub.
public struct RepairConfiguration: Sendable {
    /// The default ``period``.
    public static let standardPeriod = Duration.seconds(60)
    /// The default ``scrubPeriod``.
    public static let standardScrubPeriod = Duration.seconds(7 * 86_400)

    /// The time within which a node compares its copies with every other owner; `nil` to compare only on command.
    public var period: Duration? = Self.standardPeriod
    /// The time within which the scrub reads every object; `nil` for no scrub.
    public var scrubPeriod: Duration? = Self.standardScrubPeriod
    /// The number of peers with which a node compares at the same time.
    public var concurrency = 4
    /// The time after which a difference is checked again, so that writes in flight are not repaired.
    public var settlingTime = Duration.milliseconds(200)
    /// The time after which a comparison fails if the peer or the store does not answer.
    public var requestTimeout = Duration.seconds(20)
    /// The number of cells after which entries are listed instead; at most `CopyQuery.itemLimit`.
    public var cellLimit = CopyQuery.itemLimit
    /// The number of entries to list at a time: 1 to `HandoffLimits.offerEntries`.
    public var scanLimit = HandoffLimits.offerEntries
    /// The approximate size of a batch of objects, in bytes.
    public var batchBytes = HandoffLimits.batchBytes
    /// The number of bytes of objects to exchange per second; `nil` for no limit.
    public var bytesPerSecond: UInt64?

    /// Whether a peer that returns is compared at once. An operator who wants comparisons rarely does not get those.
    var comparesAfterAbsence: Bool { period.map { $0 < .seconds(86_400) } ?? false }

    /// Creates the standard configuration.
    public init() {}
}
