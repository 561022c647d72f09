import StateMachines
import Synchronization

extension LogEngine {
    /// Rewrites batches that can be read but may not be on disk: those that were buffered when a sync failed, and those
    /// that a start found after the last durable batch. This has to happen before anything else becomes durable.
    ///
    /// A power failure may still erase the original batches. So until their segment is deleted, the manifest has the
    /// offset from which on a missing batch is not damage. If the rewriting fails, the next call begins again.
    func rewriteUnsyncedTails(_ writer: inout Writer) throws(StorageFailure) {
        guard !writer.unsyncedTails.isEmpty else { return }
        var hasDamage = false
        for tail in writer.unsyncedTails {
            if try copy(tail, &writer) { continue }
            // In a tail that was not copied completely, a gap counts as damage from now on.
            hasDamage = true
            catalog.withLock { catalog in
                if let index = catalog.index(of: tail.segment) { catalog.segments[index].unsynced = nil }
            }
        }
        if hasDamage { try saveManifest(&writer) }
        writer.unsyncedTails = []
    }

    /// Copies the live records of a tail to the end of the log. Returns whether the tail was read completely and
    /// nothing in it is damaged.
    private func copy(_ tail: Writer.UnsyncedTail, _ writer: inout Writer) throws(StorageFailure) -> Bool {
        let found = catalog.withLock { catalog in catalog.index(of: tail.segment).map { catalog.segments[$0] } }
        guard let segment = found, tail.offset < segment.end else { return true }
        var position = tail.offset
        // The start may not have seen all of its records.
        var isWhole = !segment.condition.awaitsStart
        while position < segment.end {
            guard let chunk = try readChunk(of: segment, from: position, budget: segment.end - position) else {
                // Reads of these records report the failure. Writes of others must not wait for them. Prevent
                // checkpoints, which would treat these records as durable.
                catalog.withLock { $0.needsReplay = true }
                return false
            }
            restoreDrops(among: chunk.items, of: segment, &writer)
            _ = try copyLive(chunk.items, of: segment, &writer)
            isWhole = isWhole && !chunk.hasGap && chunk.items.allSatisfy { $0.value != nil }
            position = chunk.end
        }
        return isWhole
    }

    /// Puts the drops of a tail back into the index. They were not needed there if the record that they hide is in the
    /// same segment, but without the tail that record would come back.
    private func restoreDrops(
        among items: [SegmentImage.Item], of segment: SegmentState, _ writer: inout Writer
    ) {
        // The newest drop of a key is enough.
        for item in items.reversed() where item.head.kind == .drop {
            let (head, space, token) = (item.head, item.head.space, item.head.token)
            var newer: [Candidate] = []
            catalog.withLock { catalog in
                catalog.forEachSlot(of: token, in: space) { slot in
                    guard slot.sequence >= head.sequence, let index = catalog.index(of: slot.segment) else { return }
                    newer.append(Candidate(slot: slot, segment: catalog.segments[index]))
                }
            }
            let isReplaced = newer.contains { candidate in
                candidate.slot.sequence == head.sequence || (try? candidate.compareKey(item.key)) == .same
            }
            guard !isReplaced else { continue }
            let slot = Slot(
                dropWritten: head.written, oldest: min(head.oldest, segment.number), sequence: head.sequence,
                segment: segment.number, offset: item.offset, byteCount: head.recordByteCount)
            catalog.withLock { $0.insert(token, slot, in: space) }
            let name = WaitingDrops.Name(space: space, token: token, sequence: head.sequence)
            writer.waiting.add(name, for: segment.number)
        }
    }
}
