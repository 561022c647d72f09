public import StateMachines

/// Checks the bytes of a sealed segment as they arrive, in pieces of any size. It keeps at most one batch in memory.
public struct SegmentCheck: Sendable {
    private let segment: SealedSegment
    /// The offset up to which the segment is intact.
    private var offset = 0
    /// The bytes from there on, or `nil` once a check has failed.
    private var rest: ByteBuffer? = ByteBuffer()

    /// Begins the check of a segment.
    public init(of segment: SealedSegment) {
        self.segment = segment
    }

    /// Whether the bytes so far are exactly those of the segment, and every record in them matches its checks.
    public var isIntact: Bool { offset > 0 && offset == segment.byteCount && rest?.readableBytes == 0 }

    /// Adds the next bytes, and checks the batches that they complete. O(bytes), amortized.
    public mutating func append(_ bytes: ByteBuffer) {
        guard var unchecked = rest.take() else { return }
        unchecked.writeImmutableBuffer(bytes)
        guard let end = endOfIntactPart(in: SegmentImage(nonce: segment.nonce, start: offset, bytes: unchecked)) else {
            return
        }
        unchecked.moveReaderIndex(forwardBy: end - offset)
        unchecked.discardReadBytes()
        (offset, rest) = (end, unchecked)
    }

    /// Returns the offset after the last complete batch, or `nil` if something is damaged.
    private func endOfIntactPart(in image: SegmentImage) -> Int? {
        var position = image.start
        if position == 0 {
            guard image.end >= SegmentHeader.byteCount else { return 0 }
            var start = image.bytes
            guard (try? SegmentHeader(decoding: &start)) == SegmentHeader(number: segment.number, nonce: segment.nonce)
            else { return nil }
            position = SegmentHeader.byteCount
        }
        while position + BatchHeader.byteCount <= image.end {
            guard let byteCount = image.claimedByteCount(at: position), position + byteCount <= segment.byteCount
            else { return nil }
            guard position + byteCount <= image.end else { break }
            guard image.batch(at: position) != nil else { return nil }
            position += byteCount
        }
        return position
    }
}
