import PlantedBugs
import StateMachines

/// Checks the bytes of a sealed segment as they arrive, and turns them into its *extract*: a segment without the heads
/// and pages of groups, and their hints. It keeps at most one batch in memory.
///
/// Each batch is rewritten by itself. So the extract is the same however the work is divided, and a segment without
/// groups is its own extract. Backups name an extract by its length, so other rules would need other names.
package struct SegmentExtractor: Sendable {
    /// The start of a batch or of the file, as an offset in the segment and in the extract.
    package struct Position: Equatable, Sendable {
        package var inSegment: Int
        package var inExtract: Int

        package init(inSegment: Int = 0, inExtract: Int = 0) {
            self.inSegment = inSegment
            self.inExtract = inExtract
        }
    }

    private let nonce: UInt64
    private var check: SegmentCheck
    private var encoder: BatchEncoder = BatchEncoder()
    /// The end of the last complete batch.
    package private(set) var position: Position

    package init(of segment: SealedSegment, from position: Position = Position()) {
        nonce = segment.nonce
        check = SegmentCheck(of: segment, from: position.inSegment)
        self.position = position
    }

    /// Adds the next bytes of the segment, and returns the extract of the batches that they complete. Returns `nil` if
    /// anything is damaged, even a page.
    package mutating func append(_ bytes: ByteBuffer) -> ByteBuffer? {
        var parts: [SegmentCheck.Part] = []
        check.append(bytes) { parts.append($0) }
        guard !check.isDamaged else { return nil }
        var extract = ByteBuffer()
        for part in parts {
            switch part {
            case .header(let header): extract.writeImmutableBuffer(header)
            case .batch(let batch): rewrite(batch, into: &extract)
            }
        }
        position = Position(inSegment: check.offset, inExtract: position.inExtract + extract.readableBytes)
        return extract
    }

    private mutating func rewrite(_ batch: SegmentImage.Batch, into extract: inout ByteBuffer) {
        let kept = batch.items.filter { !Self.belongsToGroup($0) }
        if PlantedBug.extractOmitsWholeBatch.isPlanted, kept.count < batch.items.count { return }
        guard !kept.isEmpty else { return }
        let offset = position.inExtract + extract.readableBytes
        encoder.begin(at: offset, nonce: nonce)
        for item in kept { _ = encoder.add(item.head, key: item.key, value: item.value ?? ByteBuffer()) }
        for piece in encoder.finish(durable: min(batch.durable, offset)) { extract.writeImmutableBuffer(piece) }
    }

    private static func belongsToGroup(_ item: SegmentImage.Item) -> Bool {
        var key = item.key
        // The key of a hint begins with its recipient.
        if item.head.space == .hints { _ = key.readSlice(length: NodeID.byteCount) }
        return ClosedKeys.contains(key)
    }
}
