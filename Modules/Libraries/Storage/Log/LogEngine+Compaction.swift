import PlantedBugs
import StateMachines
import Synchronization

extension LogEngine {
    /// Compacts a part of one segment (``StorageEngine/compactStep(budget:endedBy:)``). `budget` is limited to 4 KiB to
    /// 64 MiB.
    @discardableResult
    public func compactStep(budget: Int, endedBy time: UInt32) throws(StorageFailure) -> CompactionProgress {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try writer.checkWritable()
            catalog.withLock { $0.endedBy = configuration.shrink == nil ? 0 : time }
            try rewriteUnsyncedTails(&writer)
            try sealDamagedSegment(&writer)
            var progress = try compactStep(budget: min(max(budget, 4 << 10), 64 << 20), &writer)
            let isShort: Bool = writer.isShort || isHastened.load(ordering: .relaxed)
            progress.isUrgent = progress.hasMore && (isShort || catalog.withLock { $0.awaitsRescue })
            if writer.isIdle, !progress.hasMore { progress.hasMore = try shrinkCheckpoint(budget: budget, &writer) }
            return progress
        }
    }

    /// Makes compaction thorough until the next batch (``StorageEngine/noteIdle()``).
    public func noteIdle() {
        writer.withLock { $0.isIdle = true }
    }

    /// Copies the live records in a part of one segment to the end of the log, with their sequence numbers. Deletes the
    /// segment once nothing in it is needed.
    private func compactStep(budget: Int, _ writer: inout Writer) throws(StorageFailure) -> CompactionProgress {
        guard let number = writer.compaction?.segment ?? chooseSegment(&writer) else { return CompactionProgress() }
        if number == writer.active?.number { try sealSegment(&writer) }
        let found = catalog.withLock { catalog in catalog.index(of: number).map { catalog.segments[$0] } }
        guard let segment = found else {
            writer.compaction = nil
            return CompactionProgress(hasMore: true)
        }
        var compaction = writer.compaction ?? beginCompaction(of: segment)
        let offset = compaction.offset
        var progress = CompactionProgress(hasMore: true)
        var next = segment.end
        if offset < segment.end, segment.liveBytes > 0 {
            let items: [SegmentImage.Item]
            var part = try readPart(of: segment, for: &compaction, budget: budget)
            // A gap would keep the segment until its unindexed drops are no longer needed.
            if part == nil, !segment.unindexed.isEmpty {
                part = try readPart(of: segment, for: &compaction, budget: budget)
            }
            if let part {
                (items, next) = part
            } else {
                // If anything fails from here on, other segments come first for a while.
                writer.compaction = nil
                guard let intact = try readAroundBadSectors(of: segment, from: offset, &writer) else {
                    progress.hasMore = chooseSegment(&writer) != nil
                    return progress
                }
                items = intact
                compaction.hasGap = true
            }
            progress.bytesCopied = try copyLive(items, of: segment, &writer)
        }
        compaction.offset = next
        writer.compaction = compaction
        if next >= segment.end {
            progress.bytesFreed = try release(segment, hasGap: compaction.hasGap, &writer)
            progress.hasMore = chooseSegment(&writer) != nil
        }
        return progress
    }

    private func chooseSegment(_ writer: inout Writer) -> UInt32? {
        let free = reserve.byteCount > 0 ? freeSpace(&writer) ?? .max : .max
        let choice = CompactionChoice(
            configuration: configuration, active: writer.active?.number, free: free, isShort: writer.isShort,
            isIdle: writer.isIdle, reserve: reserve, isRoomy: writer.isRoomy)
        var planner = writer.planner
        defer { writer.planner = planner }
        let awaited: ((UInt32) -> Bool)? =
            isHastened.load(ordering: .relaxed) ? { [waiting = writer.waiting] in waiting.awaits($0) } : nil
        return catalog.withLock { planner.segment(by: choice, in: &$0, awaited: awaited) }
    }

    private func beginCompaction(of segment: SegmentState) -> Writer.Compaction {
        let isSparse = LiveRanges.suits(segment, entryCount: catalog.withLock { $0.entryCount })
        return Writer.Compaction(
            segment: segment.number, offset: SegmentHeader.byteCount,
            ranges: isSparse ? LiveRanges(liveSlots(in: segment.number).filter { $0.offset < segment.end }) : nil)
    }

    /// Returns the next records that may be live, and the offset at which to continue; `nil` if a read fails.
    private func readPart(
        of segment: SegmentState, for compaction: inout Writer.Compaction, budget: Int
    ) throws(StorageFailure) -> (items: [SegmentImage.Item], end: Int)? {
        guard let ranges = compaction.ranges?.take(budget: budget) else {
            guard let chunk = try readChunk(of: segment, from: compaction.offset, budget: budget) else { return nil }
            if chunk.hasGap { compaction.hasGap = true }
            return (chunk.items, chunk.end)
        }
        for range in ranges.dropFirst() { segment.file.prefetch(range.count, at: range.lowerBound) }
        var items: [SegmentImage.Item] = []
        for range in ranges {
            guard let image = try readImage(of: segment, from: range.lowerBound, byteCount: range.count) else {
                return nil
            }
            items += image.salvage(range)
        }
        return (items, compaction.ranges?.next ?? segment.end)
    }

    /// Returns the records of whole batches from an offset on, about `budget` bytes of them, the offset at which they
    /// end, and whether a part of them is damaged. Returns `nil` if the disk fails to read the segment; compaction then
    /// leaves it alone for a while.
    func readChunk(
        of segment: SegmentState, from offset: Int, budget: Int
    ) throws(StorageFailure) -> (items: [SegmentImage.Item], end: Int, hasGap: Bool)? {
        guard var image = try readImage(of: segment, from: offset, byteCount: budget) else { return nil }
        if let claimed = image.claimedByteCount(at: offset), claimed > budget, offset + claimed <= segment.end {
            guard let whole = try readImage(of: segment, from: offset, byteCount: claimed) else { return nil }
            image = whole
        }
        var items: [SegmentImage.Item] = []
        var hasGap = false
        var position = offset
        while position < image.end {
            if let batch = image.batch(at: position) {
                items += batch.items
                position += batch.byteCount
            } else if position > offset {
                // The batch is longer than what was read, or damaged. The next step finds out.
                break
            } else {
                guard let rest = try readImage(of: segment, from: offset, byteCount: segment.end - offset) else {
                    return nil
                }
                position = rest.nextBatch(from: offset + 8) ?? segment.end
                items = rest.salvage(offset..<position)
                hasGap = true
                break
            }
        }
        return (items, position, hasGap)
    }

    private func readImage(
        of segment: SegmentState, from offset: Int, byteCount: Int
    ) throws(StorageFailure) -> SegmentImage? {
        let count = min(byteCount, segment.end - offset)
        do {
            let bytes = try segment.file.read(count, at: offset)
            return SegmentImage(nonce: segment.nonce, start: offset, bytes: bytes.padded(to: count))
        } catch  where error == .closed || error == .busy {
            throw error
        } catch {
            noteFailedRead(of: segment.number, error)
            catalog.withLock { catalog in
                guard let index = catalog.index(of: segment.number) else { return }
                let refusals = min(catalog.segments[index].refusals + 1, 12)
                catalog.segments[index].refusals = refusals
                catalog.segments[index].nextTry = catalog.choices + (1 << refusals)
            }
            return nil
        }
    }

    /// Appends the live ones of these records durably, and points the index to the copies. Returns the bytes written.
    func copyLive(
        _ items: [SegmentImage.Item], of segment: SegmentState, _ writer: inout Writer
    ) throws(StorageFailure) -> Int {
        var (live, shrunken) = shrink(filterLive(items, of: segment))
        let indexedCount = live.count
        live += unindexedDrops(among: items, of: segment)
        guard !live.isEmpty else { return 0 }
        let byteCount = live.reduce(BatchHeader.byteCount) { $0 + $1.item.head.recordByteCount }
        try makeRoom(for: byteCount, .maintenance, &writer)
        guard let active = writer.active else { throw .readOnly }
        writer.encoder.begin(at: active.end, nonce: active.nonce)
        var moved: [(space: Space, head: RecordHead, slot: Slot)] = []
        moved.reserveCapacity(live.count)
        for (item, slot) in live {
            // Include this segment: after a crash, it may still exist beside the copies.
            let first = catalog.withLock { $0.firstSegment(from: slot.oldest) } ?? active.number
            let oldest = min(first, active.number)
            var head = item.head
            head.oldest = oldest
            let offset = writer.encoder.add(head, key: item.key, value: item.value ?? ByteBuffer())
            let copy = slot.moved(to: active.number, offset: offset, oldest: oldest)
            let isShrunken = head.recordByteCount < slot.byteCount
            moved.append((head.space, head, isShrunken ? copy.shrunk(to: head.recordByteCount) : copy))
        }
        try writeEncodedBatch(.sync, &writer)
        catalog.withLock { catalog in
            catalog.shrunkenValues += shrunken
            if let index = catalog.index(of: active.number) {
                catalog.segments[index].copiedHeaderBytes += BatchHeader.byteCount
            }
            for drop in moved[indexedCount...] { catalog.addUnindexed(drop.slot) }
            for record in moved[..<indexedCount] {
                catalog.move(record.head.token, to: record.slot, in: record.space)
                // Skip expired values that did not shrink, or they would be copied again and again.
                if let state = record.head.state, !state.hasEnded(by: catalog.endedBy) {
                    catalog.noteEnd(state, valueByteCount: record.head.valueCount, in: active.number)
                }
            }
        }
        return byteCount
    }

    /// Returns the records to copy, with expired values shrunk, and the number of these.
    private func shrink(
        _ live: [(item: SegmentImage.Item, slot: Slot)]
    ) -> (live: [(item: SegmentImage.Item, slot: Slot)], shrunken: Int) {
        var live = live
        var shrunken = 0
        let time = catalog.withLock { $0.endedBy }
        for index in live.indices {
            let (item, _) = live[index]
            guard item.head.kind == .put else { continue }
            let state = item.head.state ?? configuration.state(of: item.value, in: item.head.space)
            live[index].item.head.state = state
            guard state.hasEnded(by: time), let value = item.value,
                let smaller = configuration.shrink?(item.head.space, value, time),
                // The size of a record is a multiple of 8.
                smaller.readableBytes + 8 <= value.readableBytes
            else { continue }
            live[index].item.value = smaller
            live[index].item.head.valueCount = smaller.readableBytes
            live[index].item.head.valueCheck = RecordHead.valueCheck(smaller, sequence: item.head.sequence)
            live[index].item.head.state = .deleted
            shrunken += 1
        }
        return (live, shrunken)
    }

    private func filterLive(
        _ items: [SegmentImage.Item], of segment: SegmentState
    ) -> [(item: SegmentImage.Item, slot: Slot)] {
        catalog.withLock { catalog in
            var live: [(item: SegmentImage.Item, slot: Slot)] = []
            for (index, item) in items.enumerated() {
                catalog.prefetch(at: index, of: items.count) { items[$0].head.token }
                let (space, token) = (item.head.space, item.head.token)
                guard
                    let slot = catalog.slot(of: token, sequence: item.head.sequence, in: space),
                    slot.segment == segment.number, slot.offset == item.offset
                else { continue }
                // A damaged record stays where it is: see `keepDamage(in:)`. So does a twin that was replaced.
                if item.value != nil, segment.twins[slot.sequence]?.newerKey != item.key { live.append((item, slot)) }
            }
            return live
        }
    }

    /// Returns the drops that the index does not have here, and that may still hide a record of another segment.
    private func unindexedDrops(
        among items: [SegmentImage.Item], of segment: SegmentState
    ) -> [(item: SegmentImage.Item, slot: Slot)] {
        guard !segment.unindexed.isEmpty, !PlantedBug.unindexedDropIsNotCopied.isPlanted else { return [] }
        return catalog.withLock { catalog in
            var drops: [(item: SegmentImage.Item, slot: Slot)] = []
            for item in items where item.head.kind == .drop {
                let head = item.head
                guard catalog.barrier(oldest: head.oldest, written: head.written, own: segment.number) != nil,
                    catalog.slot(of: head.token, sequence: head.sequence, in: head.space) == nil
                else { continue }
                let slot = Slot(
                    dropWritten: head.written, oldest: head.oldest, sequence: head.sequence, segment: segment.number,
                    offset: item.offset, byteCount: head.recordByteCount)
                drops.append((item, slot))
            }
            return drops
        }
    }

    /// Deletes a segment after its live records have been copied, unless it still has damaged ones. Returns the bytes
    /// freed.
    private func release(_ segment: SegmentState, hasGap: Bool, _ writer: inout Writer) throws(StorageFailure) -> Int {
        // The records that replaced those of this segment must be on disk before it is deleted.
        try syncActive(&writer)
        writer.compaction = nil
        catalog.withLock { catalog in
            catalog.removeTwins(leftIn: segment.number)
            if !hasGap, let index = catalog.index(of: segment.number) {
                catalog.forgetUnneededDrops(at: index, areCopied: true)
            }
        }
        if keepDamage(in: segment.number) {
            // The next start compacts it first.
            try saveManifest(&writer)
            return 0
        }
        try saveManifest(&writer, omitting: segment.number)
        (catalog.withLock { $0.removeSegment(segment.number) } as? SegmentFiles.Shared)?.pin()
        // If this fails, the next start removes the file.
        try? fileSystem.unlink(path(FileName.segment(segment.number)))
        updateDrops(waitingFor: segment.number, &writer)
        return segment.end
    }

    /// Checks the drops that waited for a segment: each is removed, or waits for the next segment.
    private func updateDrops(waitingFor number: UInt32, _ writer: inout Writer) {
        for name in writer.waiting.take(for: number) {
            let barrier = catalog.withLock { catalog -> UInt32? in
                guard
                    let slot = catalog.slot(of: name.token, sequence: name.sequence, in: name.space), slot.isDrop
                else { return nil }
                let barrier = catalog.barrier(oldest: slot.oldest, written: slot.written, own: slot.segment)
                if barrier == nil { catalog.remove(name.token, sequence: name.sequence, in: name.space) }
                return barrier
            }
            if let barrier { writer.waiting.add(name, for: barrier) }
        }
    }
}

extension ByteBuffer {
    /// Returns the bytes followed by zeros up to `count`, for a file that is shorter than expected.
    fileprivate func padded(to count: Int) -> ByteBuffer {
        guard count > readableBytes else { return self }
        var bytes = self
        bytes.writeRepeatingByte(0, count: count - readableBytes)
        return bytes
    }
}
