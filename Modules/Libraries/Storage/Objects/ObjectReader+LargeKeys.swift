import Ring
import StateMachines

extension IndexEntry {
    /// Whether the record has a large object.
    package var isLarge: Bool { byteCount > ObjectSize.large }
}

extension ObjectReader {
    /// Returns the entries of the first large objects that have a value. Never touches the disk, and reads the index
    /// only in partitions that have one.
    package func largeEntries(in space: TokenSpace, limit: Int) -> [IndexEntry] {
        var found: [IndexEntry] = []
        for (index, summary) in summaries(in: space).enumerated() where summary.largeRecords > 0 {
            let tokens: ClosedRange<UInt64> = space.tokens(of: PartitionID(index: UInt32(index)))
            var next: UInt64? = tokens.lowerBound
            while let first = next, found.count < limit {
                let page: (entries: [IndexEntry], next: UInt64?) = page(tokens: first...tokens.upperBound, limit: 256)
                found += page.entries.filter { $0.isLarge && !$0.isClosed && !$0.isDeleted }
                next = page.next
            }
        }
        return Array(found.prefix(limit))
    }
}
