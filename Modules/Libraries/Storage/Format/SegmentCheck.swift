import StateMachines

/// Checks the bytes of a sealed segment as they arrive, in pieces of any size. It keeps at most one batch in memory.
package struct SegmentCheck: Sendable {
    /// A part of the segment that is intact.
    enum Part {
        case header(ByteBuffer)
        case batch(SegmentImage.Batch)
    }

    private let segment: SealedSegment
    /// The offset up to which the segment is intact.
    private(set) var offset = 0
    /// The bytes from there on, or `nil` once a check has failed.
    private var rest: ByteBuffer? = ByteBuffer()

    /// Begins the check of a segment.
    package init(of segment: SealedSegment) {
        self.segment = segment
    }

    /// Begins the check at the start of a batch.
    init(of segment: SealedSegment, from offset: Int) {
        self.segment = segment
        self.offset = offset
    }

    /// Whether the bytes so far are exactly those of the segment, and every record in them matches its checks.
    package var isIntact: Bool { intactByteCount == segment.byteCount }

    /// The number of bytes so far, if they are intact and end with a batch or the header.
    package var intactByteCount: Int? { offset > 0 && rest?.readableBytes == 0 ? offset : nil }

    /// Whether no further bytes can make the segment intact.
    var isDamaged: Bool { rest.map { offset + $0.readableBytes >= segment.byteCount && !isIntact } ?? true }

    /// Adds the next bytes, and checks the batches that they complete. O(bytes), amortized.
    package mutating func append(_ bytes: ByteBuffer) {
        append(bytes) { _ in }
    }

    /// Does the same, and passes each part that the bytes complete to `body`.
    mutating func append(_ bytes: ByteBuffer, _ body: (Part) -> Void) {
        guard var unchecked = rest.take() else { return }
        unchecked.writeImmutableBuffer(bytes)
        guard let end = endOfIntactPart(in: SegmentImage(nonce: segment.nonce, start: offset, bytes: unchecked), body)
        else {
            return
        }
        unchecked.moveReaderIndex(forwardBy: end - offset)
        unchecked.discardReadBytes()
        (offset, rest) = (end, unchecked)
    }

    /// Returns the offset after the last complete batch, or `nil` if something is damaged.
    private func endOfIntactPart(in image: SegmentImage, _ body: (Part) -> Void) -> Int? {
        var position = image.start
        if position == 0 {
            guard image.end >= SegmentHeader.byteCount else { return 0 }
            var start = image.bytes
            guard (try? SegmentHeader(decoding: &start)) == SegmentHeader(number: segment.number, nonce: segment.nonce)
            else { return nil }
            body(.header(ByteBuffer(image.bytes.readableBytesView.prefix(SegmentHeader.byteCount))))
            position = SegmentHeader.byteCount
        }
        while position + BatchHeader.byteCount <= image.end {
            guard let byteCount = image.claimedByteCount(at: position), position + byteCount <= segment.byteCount
            else { return nil }
            guard position + byteCount <= image.end else { break }
            guard let batch = image.batch(at: position) else { return nil }
            body(.batch(batch))
            position += byteCount
        }
        return position
    }
}
