import PlantedBugs
import StateMachines
import Synchronization

/// Compaction of a segment with bad sectors.
///
/// ```
///   a read fails ──► compaction reads each live record alone ──► intact ones move to the end of the log
///                                                            └─► the others count as damaged, and are replaced
/// ```
/// A record that the disk reads again before it is replaced is moved after all.
extension LogEngine {
    /// The maximum number of unreadable records in a segment. With more, the disk fails rather than some sectors.
    private static let badRecordLimit = 1024

    /// Returns the live records that can be read from an offset of a segment to its end. Returns `nil` if the whole
    /// disk seems to fail. O(keys).
    func readAroundBadSectors(
        of segment: SegmentState, from offset: Int, _ writer: inout Writer
    ) throws(StorageFailure) -> [SegmentImage.Item]? {
        if PlantedBug.badSectorsStay.isPlanted { return nil }
        guard (try? fileSystem.openFile(path(FileName.manifest)).read(1, at: 0)) != nil else { return nil }
        // The page cache may answer every read that works, so only a write shows that the disk is there.
        try saveManifest(&writer)
        var items: [SegmentImage.Item] = []
        var failures = 0
        var attempts = 3
        for slot in liveSlots(in: segment.number) where slot.offset >= offset {
            guard let bytes = segment.read(slot, attempts: attempts) else {
                failures += 1
                guard failures <= Self.badRecordLimit else {
                    // Another attempt would hold up the writes just as long.
                    catalog.withLock { catalog in
                        if let index = catalog.index(of: segment.number) { catalog.segments[index].nextTry = .max }
                    }
                    return nil
                }
                // The next record may be in the same sector, and a disk can take seconds for each attempt.
                attempts = 1
                continue
            }
            attempts = 3
            let image = SegmentImage(nonce: segment.nonce, start: slot.offset, bytes: bytes)
            items += image.salvage(slot.offset..<image.end)
        }
        return items
    }

    /// Returns whether a record was given up because the disk fails to read it (``StorageEngine/isGivenUp(_:in:)``).
    public func isGivenUp(_ entry: IndexEntry, in space: Space) -> Bool {
        catalog.withLock { catalog in
            guard let slot = catalog.slot(of: entry.token, sequence: entry.sequence, in: space),
                let index = catalog.index(of: slot.segment)
            else { return false }
            return catalog.segments[index].condition.hasBadSectors
        }
    }

    /// Has compaction take a segment again, because a record that it had given up is intact.
    func noteIntact(_ candidate: Candidate) {
        guard candidate.isGivenUp else { return }
        catalog.withLock { catalog in
            guard let index = catalog.index(of: candidate.slot.segment), catalog.segments[index].condition == .givenUp
            else { return }
            catalog.segments[index].condition = .readableAgain
        }
    }
}

extension SegmentState {
    fileprivate func read(_ slot: Slot, attempts: Int) -> ByteBuffer? {
        for _ in 0..<attempts {
            if let bytes = try? file.read(slot.byteCount, at: slot.offset) { return bytes }
        }
        return nil
    }
}
