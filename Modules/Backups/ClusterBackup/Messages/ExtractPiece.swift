import StateMachines

/// The extract of some whole batches of a segment, as a member sends it in ``BackupResponse/bytes(_:)``.
struct ExtractPiece: Equatable, Sendable {
    /// The maximum size of an encoded piece.
    static let byteLimit: Int = 2 << 20
    /// The most bytes of a segment that a member holds in memory for a piece.
    static let coverageLimit: Int = 16 << 20
    /// The answer if a piece would be over a limit, or meets damage. The backup then asks for ordinary chunks.
    static let declined: ExtractPiece = ExtractPiece(coveredByteCount: 0, bytes: ByteBuffer())

    /// The size of the batches in the segment.
    let coveredByteCount: Int
    let bytes: ByteBuffer

    var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeVarint(UInt64(coveredByteCount))
        buffer.writeImmutableBuffer(bytes)
        return buffer
    }
}

extension ExtractPiece {
    /// Decodes a piece that may cover up to `limit` bytes.
    init?(_ encoded: ByteBuffer, limit: Int) {
        var rest = encoded
        guard let count = try? rest.decodeCount(limit: limit, "covered bytes"), rest.readableBytes <= count else {
            return nil
        }
        self.init(coveredByteCount: count, bytes: rest)
    }
}
