import StateMachines

extension Recovery {
    /// Replays one segment. If it was being written when the last process ended (`isOpen`), or if that process knew of
    /// batches that may not be on disk, what follows the last whole batch is cut off, unless a later batch shows that
    /// it had been durable. Any other gap is damage.
    mutating func replay(_ index: Int, from start: Int, isOpen: Bool) {
        let state = catalog.segments[index]
        let intact: (end: Int, durable: Int) = replayIntactBatches(index, from: start)
        let (image, hasHoles) = read(state, from: intact.end)
        var end = state.end
        if isOpen || state.unsynced != nil {
            let tail = Self.tail(
                of: image, durable: min(max(state.unsynced ?? start, start), image.end), marked: intact.durable)
            // If a part cannot be read now, the next start decides.
            end = hasHoles && !isOpen ? state.end : tail.end
            catalog.segments[index].unsynced = nil
            if tail.durable < end {
                unsyncedTails.append(Writer.UnsyncedTail(segment: state.number, offset: tail.durable))
                catalog.segments[index].unsynced = tail.durable
            }
            if end < image.end, !image.isZero(from: end) {
                report.bytesCut += image.end - end
                // Only the manifest knew how far the segment was durable, so this may be damage and no torn write.
                if report.manifestLost { hasLoss = true }
            }
            catalog.segments[index].end = end
            if state.end < start || end == start && !isSound(state, upTo: start) {
                // The damage starts before the end of the checkpoint, and may hide everything that was written after
                // it.
                hasLoss = true
                report.damagedRegions += 1
                report.damagedBytes += max(0, start - state.end)
                catalog.segments[index].condition.noteDamage()
            }
        }
        if hasHoles {
            // The missing parts may be readable at the next start, so nothing is decided now.
            report.damagedRegions += 1
            catalog.segments[index].condition = .unread(isOpenEnded: isOpen)
            isBlind = true
        }
        var position = image.start
        while position < end {
            if let batch = image.batch(at: position) {
                for item in batch.items {
                    replay(item, of: catalog.segments[index])
                }
                position += batch.byteCount
                continue
            }
            let next = min(image.nextBatch(from: position + 8) ?? end, end)
            report.damagedRegions += 1
            report.damagedBytes += next - position
            catalog.segments[index].condition.noteDamage()
            var items = image.salvage(position..<next)
            if !hasHoles { items = headSearch.completing(items, in: position..<next, of: image) }
            if !hasHoles, Self.mayHideRecords(items, in: position..<next) { hasLoss = true }
            for item in items {
                replay(item, of: catalog.segments[index])
            }
            position = next
        }
    }

    /// The bytes of an intact segment that a start reads at once, so that a node near its memory limit can start.
    private var pieceByteCount: Int { max(configuration.segmentByteCount / 64, 512) }

    /// Replays the intact batches from an offset on, piece by piece.
    /// Returns where the first gap or the last piece begins, and the offset that these batches mark as durable.
    private mutating func replayIntactBatches(_ index: Int, from start: Int) -> (end: Int, durable: Int) {
        let state: SegmentState = catalog.segments[index]
        var (position, durable, wanted): (Int, Int, Int) = (start, 0, pieceByteCount)
        while position + wanted < state.end, let bytes = try? state.file.read(wanted, at: position) {
            let image = SegmentImage(nonce: state.nonce, start: position, bytes: bytes)
            while let batch = image.batch(at: position) {
                for item in batch.items {
                    replay(item, of: catalog.segments[index])
                }
                position += batch.byteCount
                durable = max(durable, batch.durable)
            }
            let next: Int = max(image.claimedByteCount(at: position) ?? 0, pieceByteCount)
            guard position > image.start || next > wanted else { break }
            wanted = next
        }
        return (position, durable)
    }

    /// Returns whether a segment has its header. This was on disk before the manifest that names the segment.
    func hasHeader(_ state: SegmentState) -> Bool {
        // A failed read does not prove anything.
        guard var bytes = try? state.file.read(SegmentHeader.byteCount, at: 0) else { return true }
        return (try? SegmentHeader(decoding: &bytes)) == SegmentHeader(number: state.number, nonce: state.nonce)
    }

    /// Returns whether a segment is intact from the last record that the checkpoint has of it up to the checkpoint's
    /// end.
    private func isSound(_ state: SegmentState, upTo end: Int) -> Bool {
        var start = SegmentHeader.byteCount
        for space in Space.allCases {
            catalog[space].walk(from: 0, after: nil, through: .max) { _, slot in
                if slot.segment == state.number, slot.offset < end { start = max(start, slot.offset) }
                return true
            }
        }
        var wanted: Int = pieceByteCount
        // A failed read does not prove anything.
        while start < end, let bytes = try? state.file.read(min(wanted, end - start), at: start) {
            let piece: Range<Int> = start..<min(start + wanted, end)
            let items = SegmentImage(nonce: state.nonce, start: start, bytes: bytes).salvage(piece)
            // The last record of a piece may continue in the next one.
            let next: Int =
                piece.upperBound == end ? end : items.last.map { $0.offset + $0.head.recordByteCount } ?? start
            if Self.mayHideRecords(items, in: start..<next) || items.contains(where: { $0.value == nil }) {
                return false
            }
            (start, wanted) = (next, next > start ? pieceByteCount : 2 * wanted)
        }
        return true
    }

    /// Returns whether a damaged range has space for a record besides those that were found in it.
    private static func mayHideRecords(_ items: [SegmentImage.Item], in range: Range<Int>) -> Bool {
        var position = range.lowerBound
        for item in items {
            if item.offset - position >= RecordHead.byteCount { return true }
            position = item.offset + item.head.recordByteCount
        }
        return range.upperBound - position >= RecordHead.byteCount
    }

    /// Reads a segment from an offset on. Parts that are missing, or that the disk fails to read, become zeros.
    private func read(_ state: SegmentState, from start: Int) -> (image: SegmentImage, hasHoles: Bool) {
        let byteCount = max(0, state.end - start)
        if var bytes = try? state.file.read(byteCount, at: start) {
            bytes.writeRepeatingByte(0, count: byteCount - bytes.readableBytes)
            return (SegmentImage(nonce: state.nonce, start: start, bytes: bytes), false)
        }
        var bytes = ByteBuffer()
        bytes.reserveCapacity(byteCount)
        let pieceByteCount = 4 << 10
        var hasHoles = false
        while bytes.readableBytes < byteCount {
            let count = min(pieceByteCount, byteCount - bytes.readableBytes)
            let read = try? state.file.read(count, at: start + bytes.readableBytes)
            hasHoles = hasHoles || read == nil
            var piece = read ?? ByteBuffer()
            let missing = count - piece.readableBytes
            bytes.writeBuffer(&piece)
            bytes.writeRepeatingByte(0, count: missing)
        }
        return (SegmentImage(nonce: state.nonce, start: start, bytes: bytes), hasHoles)
    }

    /// Returns the offset at which the log ends in a segment, and the offset up to which it is durable.
    ///
    /// The log ends after the last whole batch before the first gap. A gap in the durable part is damage, and does not
    /// end the log. The durable part reaches to `known`, or to a later offset that a batch marks as durable.
    /// The batches before the image are intact, and have `marked` that much.
    private static func tail(of image: SegmentImage, durable known: Int, marked: Int) -> (end: Int, durable: Int) {
        var position = image.start
        var tail = max(known, image.start)
        var durable = max(known, marked)
        var isContiguous = true
        while true {
            if let batch = image.batch(at: position) {
                durable = max(durable, batch.durable)
                if batch.durable > tail {
                    // Everything before this offset was on disk when the batch was written, so the gap is damage.
                    isContiguous = true
                }
                position += batch.byteCount
                if isContiguous { tail = max(tail, position) }
            } else if let next = image.nextBatch(from: position + 8) {
                isContiguous = next <= known
                position = next
            } else {
                return (tail, min(durable, tail))
            }
        }
    }
}
