import StateMachines

/// Finds out which record a damaged head belongs to, if only one byte of the head or the key is wrong.
///
/// It tries every other value of each byte until the head matches its check. That has 64 bits, and there are at most
/// 2^24 attempts for a head, so a match is certain. The record stays damaged, but its key is known. Without this,
/// one flipped bit would put every absent key of the store in doubt.
struct HeadSearch {
    /// The bytes that it may still hash, about a second of work for each start.
    private var budget = 1 << 30

    /// Returns the records that were salvaged from a damaged range, together with those that it finds between them.
    mutating func completing(
        _ items: [SegmentImage.Item], in range: Range<Int>, of image: SegmentImage
    ) -> [SegmentImage.Item] {
        var result: [SegmentImage.Item] = []
        var position = range.lowerBound
        for next in items.map(Optional.some) + [nil] {
            while let found = record(from: position, upTo: next?.offset ?? range.upperBound, of: image) {
                result.append(found)
                position = found.offset + found.head.recordByteCount
            }
            guard let next else { break }
            result.append(next)
            position = next.offset + next.head.recordByteCount
        }
        return result
    }

    /// Returns the record at the start of a gap, or after the header of a batch there.
    private mutating func record(from start: Int, upTo end: Int, of image: SegmentImage) -> SegmentImage.Item? {
        let offset = image.claimedByteCount(at: start) == nil ? start : start + BatchHeader.byteCount
        let byteCount = min(end - offset, RecordHead.byteCount + WriteBatch.keyByteLimit)
        guard byteCount >= RecordHead.byteCount, budget > 0,
            let view = image.bytes.viewBytes(at: image.bytes.readerIndex + offset - image.start, length: byteCount)
        else { return nil }
        var bytes = ByteBuffer(bytes: view)
        // If the wrong byte is in the key, the head has the key's length.
        let keyCount = RecordHead(in: bytes, at: 0)?.keyCount ?? 0
        for (index, original) in view.prefix(RecordHead.byteCount + keyCount).enumerated() where budget > 0 {
            for mask in 1...UInt8.max {
                bytes.setInteger(original ^ mask, at: index)
                budget -= RecordHead.byteCount
                guard let head = RecordHead(in: bytes, at: 0), offset + head.recordByteCount <= end else { continue }
                budget -= head.keyCount
                guard head.isIntact(in: bytes, at: 0, offset: offset, nonce: image.nonce),
                    let key = head.key(in: bytes, at: 0)
                else { continue }
                // A drop has done all that it is for once its key is known.
                return SegmentImage.Item(
                    head: head, offset: offset, key: key, value: head.kind == .drop ? ByteBuffer() : nil)
            }
            bytes.setInteger(original, at: index)
        }
        return nil
    }
}
