import Synchronization

/// What a store takes of its disk and of its node's memory.
package struct StoreFootprint: Sendable {
    /// The bytes of the records that compaction keeps.
    package var liveBytes: Int
    /// The size that the log can reach before the disk runs short; `nil` without a disk, or if it does not answer.
    package var diskCapacity: Int?
    /// The entries of the index, without ``drops``.
    package var records: Int
    /// The entries of the index that only wait for compaction.
    package var drops: Int = 0
    package var hasValuesInMemory: Bool
}

extension ObjectReader {
    /// Measures the store, and asks the file system for its free space. O(segments).
    package func footprint() -> StoreFootprint {
        let statistics: StorageStatistics = engine.statistics
        var footprint: StoreFootprint = StoreFootprint(
            liveBytes: statistics.liveBytes, records: statistics.records, hasValuesInMemory: engine is MemoryEngine)
        guard let log = logEngine else { return footprint }
        footprint.drops = log.catalog.withLock { $0[.objects].dropCount + $0[.hints].dropCount }
        footprint.diskCapacity = (try? log.fileSystem.space(log.directory).free).map {
            min($0, 1 << 56) + max(statistics.logBytes, engine.statistics.logBytes) - 2 * log.reserve.byteCount
        }
        return footprint
    }

    /// Sets whether compaction also takes the segments that drops wait for, so that these leave the index.
    package func hastenCompaction(_ isHastened: Bool) {
        logEngine?.isHastened.store(isHastened, ordering: .relaxed)
    }

    /// Starts to load some objects into memory, and does not wait for them.
    package func preload(_ entries: [IndexEntry]) {
        engine.prefetch(entries, in: .objects)
    }
}
