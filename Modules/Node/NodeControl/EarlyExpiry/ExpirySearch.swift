import Causality
import NodeRequests
import PlantedBugs
import Ring
import StateMachines
import Storage

/// A task for a thread that reads: measures the store, and if it is short of room, chooses the keys to delete.
///
/// The index does not know when values expire. But tokens are hashes, so the entries from any token on are a random
/// sample. The search reads eight times as many as it needs, and takes those that expire first.
package struct ExpirySearch: Equatable, Sendable {
    package struct Finding: Sendable {
        /// In the order of their tokens.
        var chosen: [ExpiryCandidate] = []
        /// Whether the store is still short of room without them.
        var staysShort: Bool = false
        /// The token at which the next search begins.
        var next: UInt64
    }

    private static let sampleFactor: Int = 8
    private static let leastSample: Int = 64
    private static let pageLimit: Int = 256
    /// The most that a search looks at: entries of the index, records, and the bytes of those that it reads whole.
    private static let limits: (entries: Int, records: Int, bytes: Int) = (1 << 17, 4096, 32 << 20)
    /// The size of the chosen records from which no further one is taken. The thread that writes has to read them.
    private static let chosenByteLimit: Int = 8 << 20

    let partitions: PartitionSet
    let from: UInt64

    /// Searches at a time in milliseconds since 1970.
    package func perform(on reader: ObjectReader, in space: TokenSpace, memory: MemoryRoom?, at wall: UInt64) -> Finding
    {
        var shortage: Shortage = measure(reader, memory: memory)
        reader.hastenCompaction(shortage.needsCompaction)
        guard !shortage.isOver, reader.usage(of: 0...UInt64.max).ending > 0, !partitions.isEmpty else {
            return Finding(staysShort: !shortage.isOver, next: from)
        }
        var (sample, next): ([ExpiryCandidate], UInt64) = sample(for: shortage, of: reader, in: space, at: wall)
        sample.sort { $0.expiry < $1.expiry }
        if PlantedBug.latestExpiresFirst.isPlanted { sample.reverse() }
        var (chosen, byteCount): ([ExpiryCandidate], Int) = ([], 0)
        for candidate in sample.prefix((sample.count + Self.sampleFactor - 1) / Self.sampleFactor)
        where byteCount < Self.chosenByteLimit && shortage.relieve(by: candidate) {
            chosen.append(candidate)
            byteCount += candidate.entry.byteCount
        }
        reader.preload(chosen.map(\.entry))
        return Finding(
            chosen: chosen.sorted { $0.entry.token < $1.entry.token }, staysShort: !shortage.isOver, next: next)
    }

    private func measure(_ reader: ObjectReader, memory: MemoryRoom?) -> Shortage {
        let footprint: StoreFootprint = reader.footprint()
        var tombstones: SpaceUsage = SpaceUsage(records: reader.usage(of: 0...UInt64.max).deleted)
        let atMost: Shortage = Shortage(of: footprint, tombstones: tombstones, memory: memory)
        guard atMost.bytes > 0, tombstones.records > 0 else { return atMost }
        // The index counts tombstones, but not their bytes.
        var found: SpaceUsage = SpaceUsage()
        walk(reader) { entry in
            if entry.isDeleted { (found.records, found.bytes) = (found.records + 1, found.bytes + entry.byteCount) }
            return found.records < Self.leastSample
        }
        tombstones.bytes =
            tombstones.records * (found.records > 0 ? found.bytes / found.records : ExpiryCandidate.tombstoneBytes)
        return Shortage(of: footprint, tombstones: tombstones, memory: memory)
    }

    private func sample(
        for shortage: Shortage, of reader: ObjectReader, in space: TokenSpace, at wall: UInt64
    ) -> ([ExpiryCandidate], next: UInt64) {
        var wanted: Shortage = Shortage(
            bytes: shortage.bytes * Self.sampleFactor, keys: shortage.keys * Self.sampleFactor,
            urgentBytes: shortage.urgentBytes * Self.sampleFactor)
        let takesSmall: Bool = shortage.bytes > 0 || shortage.keys > 0
        var (sample, read): ([ExpiryCandidate], SpaceUsage) = ([], SpaceUsage())
        let next: UInt64 = walk(reader) { entry in
            guard ExpiryCandidate.isPossible(entry), partitions.contains(space.partition(of: entry.token)) else {
                return true
            }
            var found: (key: ByteBuffer, object: Object?)? = reader.outline(of: entry)
            read.records += 1
            if found?.object == nil {
                found = (try? reader.object(of: entry)).map { ($0.key, $0.object) }
                read.bytes += entry.byteCount
            }
            if case (let key, let object?)? = found,
                let candidate = ExpiryCandidate(entry, key: key, object: object, at: wall),
                takesSmall || candidate.isLarge
            {
                sample.append(candidate)
                _ = wanted.relieve(by: candidate)
            }
            return (!wanted.isOver || sample.count < Self.leastSample) && read.records < Self.limits.records
                && read.bytes < Self.limits.bytes
        }
        return (sample, next)
    }

    /// Passes entries to `body` until it returns `false`, at most once around the ring. Returns the next token.
    @discardableResult
    private func walk(_ reader: ObjectReader, _ body: (IndexEntry) -> Bool) -> UInt64 {
        var count: Int = 0
        for tokens in [from...UInt64.max] + (from > 0 ? [0...from - 1] : []) {
            var next: UInt64? = tokens.lowerBound
            while let first = next {
                let entries: [IndexEntry]
                (entries, next) = reader.page(tokens: first...tokens.upperBound, limit: Self.pageLimit)
                for entry in entries {
                    count += 1
                    guard body(entry), count < Self.limits.entries else { return entry.token &+ 1 }
                }
            }
        }
        return from
    }
}
