import PlantedBugs
import Ring

/// The keys that still differed from a peer's at the end of a comparison. Keys with the same token count as one.
struct Divergence: Sendable {
    /// The maximum number of tokens to keep. Further ones are only counted.
    private static let tokenLimit = 1 << 17

    private(set) var tokens: [UInt64] = []
    private var counts: [PartitionID: Int] = [:]

    var count: Int { counts.values.reduce(0, +) }

    func contains(_ partition: PartitionID) -> Bool { counts[partition] != nil }

    mutating func add(_ found: [UInt64], in space: TokenSpace) {
        tokens += found.prefix(Self.tokenLimit - tokens.count)
        for token in found {
            counts[space.partition(of: token), default: 0] += 1
        }
    }

    /// Returns the number of keys in each partition that differ from any of the peers. Beyond the limit of tokens, this
    /// is a lower bound.
    static func union(_ peers: [Divergence], in space: TokenSpace) -> [PartitionID: Int] {
        if PlantedBug.gaugeCountsKeysTwice.isPlanted {
            return peers.reduce([:]) { $0.merging($1.counts, uniquingKeysWith: +) }
        }
        var counts: [PartitionID: Int] = [:]
        for token in Set(peers.flatMap(\.tokens)) {
            counts[space.partition(of: token), default: 0] += 1
        }
        return peers.reduce(counts) { $0.merging($1.counts, uniquingKeysWith: max) }
    }
}
