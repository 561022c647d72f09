import NodeRequests
import PlantedBugs
import Storage

/// What a node does when its disk or its memory fills up.
package enum WhenFull: String, CaseIterable, Sendable {
    case refuse
    case expireEarly = "expire-early"
}

/// How much a store has to give up, so that its data takes three quarters of its room.
///
/// The last quarter is for garbage, of which compaction needs that much to keep pace with writes, and for tombstones.
/// Both count as free, because they go without a further delete. An index gets half of its room, because a reaped key
/// stays in it as a drop until compaction has rewritten the segments of its whole life.
package struct Shortage: Equatable, Sendable {
    /// The memory of an entry of the index, of a drop, and of a record of a `MemoryEngine` beyond its bytes.
    package static let memoryBytes: (entry: Int, drop: Int, record: Int) = (40, 72, 160)

    /// The bytes of records that have to go, with their tombstones.
    var bytes: Int = 0
    /// The keys that have to leave the index.
    var keys: Int = 0
    /// The bytes that have to go without reaping, because tombstones have piled up, as while a member is down.
    var urgentBytes: Int = 0
    /// Whether the index needs the memory of its drops.
    var needsCompaction: Bool = false

    var isOver: Bool { bytes <= 0 && keys <= 0 && urgentBytes <= 0 }

    /// Takes off what the deletion of a candidate brings. Returns `false` if that is of no use.
    mutating func relieve(by candidate: ExpiryCandidate) -> Bool {
        guard bytes > 0 || keys > 0 || urgentBytes > 0 && candidate.isLarge else { return false }
        bytes -= candidate.entry.byteCount
        keys -= 1
        urgentBytes -= candidate.valueBytes
        return true
    }
}

extension Shortage {
    init(of store: StoreFootprint, tombstones: SpaceUsage, memory: MemoryRoom?) {
        let tombstones: SpaceUsage = PlantedBug.earlyExpiryOutrunsReaping.isPlanted ? SpaceUsage() : tombstones
        var capacity: Int? = store.diskCapacity
        if let memory, store.hasValuesInMemory {
            let size: Int = store.liveBytes + store.records * Self.memoryBytes.record
            let share: Double = Double(store.liveBytes) / Double(max(size, 1))
            capacity = Int(Double(min(memory.capacity(ofStoreWith: size), 1 << 56)) * share)
        } else if let memory {
            let drops: Int = store.drops * Self.memoryBytes.drop
            let size: Int = store.records * Self.memoryBytes.entry + drops
            let room: Int = memory.capacity(ofStoreWith: size)
            keys = max(store.records - tombstones.records - room / 2 / Self.memoryBytes.entry, 0)
            needsCompaction = size > room / 2 && drops > room / 8
        }
        guard let capacity else { return }
        bytes = max(store.liveBytes - tombstones.bytes - capacity / 4 * 3, 0)
        urgentBytes = max(store.liveBytes - capacity / 6 * 5, 0)
    }
}
