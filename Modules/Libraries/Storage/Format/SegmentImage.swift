import Hashing
import StateMachines

/// A part of a segment in memory, and the records that can be read in it.
struct SegmentImage: Sendable {
    /// A record whose head is intact.
    struct Item: Sendable {
        var head: RecordHead
        /// The offset in the segment.
        var offset: Int
        var key: ByteBuffer
        /// `nil` if the value is damaged.
        var value: ByteBuffer?
    }

    /// A batch that is complete and intact.
    struct Batch: Sendable {
        var items: [Item]
        var byteCount: Int
        var durable: Int
    }

    /// The segment's nonce.
    let nonce: UInt64
    /// The offset in the segment at which this part starts; a multiple of 8.
    let start: Int
    let bytes: ByteBuffer

    init(nonce: UInt64, start: Int, bytes: ByteBuffer) {
        self.nonce = nonce
        self.start = start
        self.bytes = bytes
    }

    /// The offset in the segment at which this part ends.
    var end: Int { start + bytes.readableBytes }

    private func index(_ offset: Int) -> Int { bytes.readerIndex + offset - start }

    /// Returns the length that the batch at this offset claims to have, with its header, or `nil` if there cannot be a
    /// batch.
    func claimedByteCount(at offset: Int) -> Int? {
        BatchHeader(in: bytes, at: index(offset)).map { BatchHeader.byteCount + $0.recordByteCount }
    }

    /// Returns the batch at this offset, or `nil` if it is not complete, or any check fails.
    func batch(at offset: Int) -> Batch? {
        guard
            offset >= start, let header = BatchHeader(in: bytes, at: index(offset)),
            offset + BatchHeader.byteCount + header.recordByteCount <= end
        else { return nil }
        var checks = BatchChecks()
        checks.reserve(header.recordCount)
        var position = offset + BatchHeader.byteCount
        let batchEnd = position + header.recordByteCount
        // Check only the heads first. This is cheap, and refutes most places that look like the start of a batch.
        for _ in 0..<header.recordCount {
            guard
                let head = RecordHead(in: bytes, at: index(position)), position + head.recordByteCount <= batchEnd,
                head.isIntact(in: bytes, at: index(position), offset: position, nonce: nonce)
            else { return nil }
            checks.append(head.check)
            position += head.recordByteCount
        }
        guard
            position == batchEnd,
            bytes.withUnsafeReadableBytes({ bytes in
                let fields = UnsafeRawBufferPointer(rebasing: bytes[offset - start..<offset - start + 16])
                return checks.check(behind: fields, seed: RecordHead.seed(nonce: nonce, offset: offset))
            }) == header.check
        else { return nil }
        var items: [Item] = []
        items.reserveCapacity(header.recordCount)
        position = offset + BatchHeader.byteCount
        while position < batchEnd {
            guard
                let head = RecordHead(in: bytes, at: index(position)),
                let key = head.key(in: bytes, at: index(position)),
                let value = head.value(in: bytes, at: index(position))
            else { return nil }
            items.append(Item(head: head, offset: position, key: key, value: value))
            position += head.recordByteCount
        }
        return Batch(items: items, byteCount: batchEnd - offset, durable: Int(header.durable))
    }

    /// Returns the first offset from `offset` on at which an intact batch starts.
    func nextBatch(from offset: Int) -> Int? {
        var position = offset
        while position + BatchHeader.byteCount <= end {
            if bytes.getInteger(at: index(position), as: UInt32.self) == BatchHeader.magic, batch(at: position) != nil {
                return position
            }
            position += 8
        }
        return nil
    }

    /// Returns every record with an intact head in a range, which may be damaged.
    func salvage(_ range: Range<Int>) -> [Item] {
        var items: [Item] = []
        var position = range.lowerBound
        while position + RecordHead.byteCount <= range.upperBound {
            guard
                let head = RecordHead(in: bytes, at: index(position)),
                position + head.recordByteCount <= range.upperBound,
                head.isIntact(in: bytes, at: index(position), offset: position, nonce: nonce),
                let key = head.key(in: bytes, at: index(position))
            else {
                position += 8
                continue
            }
            items.append(
                Item(head: head, offset: position, key: key, value: head.value(in: bytes, at: index(position))))
            position += head.recordByteCount
        }
        return items
    }

    /// Passes the heads of the complete records from the start on to `body`, with their offsets, until that returns
    /// `false`, or something is incomplete or damaged. Returns the offset at which to continue.
    ///
    /// The part may start at any record or batch. If it is too short for its first record, that one is skipped.
    func walk(_ body: (RecordHead, _ offset: Int) -> Bool) -> Int {
        var position = start
        while position < end {
            if let head = RecordHead(in: bytes, at: index(position)),
                head.isIntact(in: bytes, at: index(position), offset: position, nonce: nonce)
            {
                let next = position + head.recordByteCount
                guard next <= end else { return position == start ? next : position }
                guard body(head, position) else { return next }
                position = next
            } else if claimedByteCount(at: position) != nil {
                position += BatchHeader.byteCount
            } else {
                break
            }
        }
        return position
    }

    /// Returns the record with this head, which is intact, or `nil` if its value is damaged.
    func record(_ head: RecordHead, at offset: Int) -> Record? {
        guard let key = head.key(in: bytes, at: index(offset)), let value = head.value(in: bytes, at: index(offset))
        else { return nil }
        return Record(token: head.token, key: key, value: value, hash: head.hash, sequence: head.sequence)
    }

    /// Returns whether there are only zeros from this offset on.
    func isZero(from offset: Int) -> Bool {
        bytes.withUnsafeReadableBytes { bytes in
            var position = max(0, offset - start)
            while position + 8 <= bytes.count {
                if bytes.loadUnaligned(fromByteOffset: position, as: UInt64.self) != 0 { return false }
                position += 8
            }
            return bytes[position...].allSatisfy { $0 == 0 }
        }
    }
}
