import Causality
import KeyQueries
import PlantedBugs
import Ring
import StateMachines
import Storage

extension ObjectReader {
    private typealias StoredKey = (key: ByteBuffer, entries: [IndexEntry])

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
            var (rest, left) = (keys(of: found, besides: scan.known)[...], Self.rangeByteLimits)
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
                let (objects, unreadable, bytes) = try copies(of: batch, whole: scan.includesValues)
                for ((key, entries), object) in zip(batch, objects) {
                    if let object {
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

    /// Returns the keys whose copies are not among the known ones, as far as the index shows that.
    private func keys(of found: OrderedKeys, besides hashes: [UInt64]) -> [StoredKey] {
        guard !hashes.isEmpty else { return found.keys }
        let known: Set<UInt64> = Set(hashes)
        return found.keys.filter { _, entries in
            let isKnown: Bool = known.contains(entries[0].hash) || PlantedBug.scanOmitsUnknownCopy.isPlanted
            // A listing is not evidence of a vote, so it does not matter what the store has forgotten.
            return !isKnown || !has(KnownCopy(hash: entries[0].hash, forgettings: .max), at: entries[0].token)
        }
    }

    /// Returns the copy of each key, the tokens of the records that cannot be read, and the number of bytes read.
    private func copies(
        of keys: ArraySlice<StoredKey>, whole: Bool
    ) throws(StorageFailure) -> (objects: [Object?], unreadable: [UInt64], bytes: Int) {
        guard whole else {
            let (copies, unreadable, bytes) = try KeySearch(in: self, prefix: ByteBuffer(), from: 0, limit: 0).copies(
                of: keys.flatMap(\.entries))
            let states: [ByteBuffer: Object] = Dictionary(copies.map { ($0.state.key, $0.state.object) }) { $1 }
            return (keys.map { states[$0.key] }, unreadable, bytes)
        }
        var objects: [Object?] = []
        objects.reserveCapacity(keys.count)
        // Reading many records at once announces each to the disk first, which is wasted on those in memory.
        for (key, entries) in keys {
            guard case .found(let object)? = try? readIfCached(token: entries[0].token, key: key) else { break }
            objects.append(object)
        }
        let rest: ArraySlice<StoredKey> = keys.dropFirst(objects.count)
        let (copies, unreadable) = try current(of: rest.flatMap(\.entries))
        let states: [ByteBuffer: Object] = Dictionary(copies.map { ($0.key, $0.object) }) { $1 }
        let bytes: Int = keys.lazy.flatMap(\.entries).reduce(0) { $0 + $1.byteCount }
        return (objects + rest.map { states[$0.key] }, unreadable, bytes)
    }
}
