import PlantedBugs
import Ring
import StateMachines

/// What the index has of one partition.
public struct PartitionSummary: Hashable, Sendable {
    /// The sum of the records' hashes, modulo 2^64. Stores with the same records have the same digest.
    public var digest: UInt64 = 0
    /// The number of records.
    public var records = 0
    /// Their size in bytes, with keys and framing.
    public var bytes = 0
    /// The number of records that are deleted or have a time to live.
    public var transientRecords = 0
    /// The highest sequence number that a record has had since the summary was first made, even if it is gone now.
    public var newestSequence: UInt64 = 0
    /// The number of records for which ``IndexEntry/isLarge`` holds.
    var largeRecords: Int = 0

    /// Creates the summary of an empty partition.
    public init() {}
}

/// The summaries of all partitions, which the index updates with each change, in O(1).
struct PartitionSummaries: Sendable {
    let space: TokenSpace
    private(set) var all: [PartitionSummary]

    init(_ space: TokenSpace) {
        self.space = space
        all = [PartitionSummary](repeating: PartitionSummary(), count: Int(space.partition(of: .max).index) + 1)
    }

    /// Adds a record if `sign` is 1, and removes it if `sign` is −1.
    mutating func count(_ slot: Slot, of token: UInt64, sign: Int) {
        if PlantedBug.digestKeepsReplacedRecords.isPlanted, sign < 0 { return }
        let index = Int(space.partition(of: token).index)
        all[index].digest &+= UInt64(truncatingIfNeeded: sign) &* slot.hash
        all[index].records += sign
        all[index].bytes += sign * slot.byteCount
        if slot.byteCount > ObjectSize.large { all[index].largeRecords += sign }
        if slot.isDeleted || slot.ends { all[index].transientRecords += sign }
        all[index].newestSequence = max(all[index].newestSequence, slot.sequence)
    }
}

extension TokenIndex {
    /// Returns the summary of each partition. The first call takes O(n), and further ones with the same space O(1).
    mutating func summarize(in space: TokenSpace) -> [PartitionSummary] {
        if let summaries, summaries.space == space { return summaries.all }
        var counted = PartitionSummaries(space)
        walk(from: 0, after: nil, through: .max) { token, slot in
            if !slot.isDrop { counted.count(slot, of: token, sign: 1) }
            return true
        }
        summaries = counted
        return counted.all
    }
}
