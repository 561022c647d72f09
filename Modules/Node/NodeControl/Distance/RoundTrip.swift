/// The round trip to one peer. It follows the network, and ignores queues: it is the least of the last samples, and
/// changes only by half or more.
struct RoundTrip {
    private static let sampleLimit: Int = 5
    private static let leastSampleCount: Int = 3
    /// The time from which a peer is not near any more, in nanoseconds. It is near again below half of that.
    private static let threshold: Int64 = 10_000_000

    /// In nanoseconds; 0 if the peer is near, or has not been measured.
    private(set) var nanoseconds: Int64 = 0
    private var samples: [Int64] = []

    /// Adds a sample, and returns whether the round trip has changed.
    mutating func record(_ sample: Int64) -> Bool {
        if samples.count == Self.sampleLimit { samples.removeFirst() }
        samples.append(sample)
        guard samples.count >= Self.leastSampleCount, let least = samples.min(),
            least >= max(nanoseconds / 2 * 3, Self.threshold) || least < nanoseconds / 3 * 2
        else { return false }
        nanoseconds = least < Self.threshold / 2 ? 0 : least
        return true
    }
}
