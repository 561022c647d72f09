import Causality
import KeyQueries
import Ring
import StateMachines
import Storage

extension ObjectReader {
    /// The size of the copies after which a scan ends, and of the records that it reads for them, in bytes.
    private static let rangeByteLimits: (sent: Int, read: Int) = (512 << 10, 16 << 20)

    /// Returns the copies that a scan asks for. Throws if the store cannot tell which keys it should have.
    func range(_ scan: RangeScan, in space: TokenSpace) throws(StorageFailure) -> ScannedRange {
        try scanSoundStore { (generation) throws(StorageFailure) in
            var scanned: ScannedRange = ScannedRange(generation: generation)
            // Nearly all scans for strays end here.
            let summaries: [PartitionSummary] = summaries(in: space)
            guard scan.partitions.contains(where: { summaries[Int($0.index)].records > 0 }) else { return scanned }
            let found: OrderedKeys = try keys(in: scan.range, isReversed: scan.isReversed, limit: max(scan.limit, 1)) {
                scan.partitions.contains(space.partition(of: $0))
            }
            scanned.damage = found.unknown.map { ScannedRange.Damage(token: $0, key: nil) }
            var (rest, left) = (found.keys[...], Self.rangeByteLimits)
            while !rest.isEmpty, left.sent > 0, left.read > 0 {
                // The page may end before a large object, which would then be sent again for the next one.
                func isDeferred(_ entries: [IndexEntry]) -> Bool { scan.includesValues && entries[0].isLarge }
                if scanned.last != nil, isDeferred(rest[rest.startIndex].entries) { break }
                var size: Int = 0
                let count: Int = rest.prefix(128).prefix { key in
                    defer { size += key.entries[0].byteCount }
                    return size < left.sent && (size == 0 || !isDeferred(key.entries))
                }.count
                let batch = rest.prefix(count)
                let (states, unreadable, bytes) = try copies(of: batch.flatMap(\.entries), whole: scan.includesValues)
                for (key, entries) in batch {
                    if let object = states[key] {
                        scanned.entries.append(KeyState(key: key, object: object))
                        left.sent -= key.readableBytes + object.encodedByteLimit
                    } else if unreadable.contains(entries[0].token) {
                        scanned.damage.append(ScannedRange.Damage(token: entries[0].token, key: key))
                    }
                }
                (rest, left.read, scanned.last) = (rest.dropFirst(count), left.read - bytes, batch.last?.key)
            }
            if rest.isEmpty { scanned.last = found.last }
            return scanned
        }
    }

    private func copies(
        of entries: [IndexEntry], whole: Bool
    ) throws(StorageFailure) -> (states: [ByteBuffer: Object], unreadable: [UInt64], bytes: Int) {
        guard whole else {
            let (copies, unreadable, bytes) = try KeySearch(in: self, prefix: ByteBuffer(), from: 0, limit: 0).copies(
                of: entries)
            return (Dictionary(copies.map { ($0.state.key, $0.state.object) }) { $1 }, unreadable, bytes)
        }
        let (copies, unreadable) = try current(of: entries)
        return (
            Dictionary(copies.map { ($0.key, $0.object) }) { $1 }, unreadable, entries.reduce(0) { $0 + $1.byteCount }
        )
    }
}
