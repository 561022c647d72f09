import Hashing
import StateMachines

/// The first 64 bytes of a segment: its format, its number, and the nonce that seeds every check in it.
///
/// Blocks of other segments, or what the same disk blocks held before, have checks with another nonce, so they are
/// never valid here.
struct SegmentHeader: Equatable, Sendable {
    static let byteCount = 64
    static let magic: UInt64 = 0x746f_7973_746f_7265  // "toystore"
    /// Version 1 had no records with a ``ValueState``.
    static let version: UInt32 = 2

    var number: UInt32
    var nonce: UInt64

    func encode(into buffer: inout ByteBuffer) {
        var header = ByteBuffer()
        header.reserveCapacity(Self.byteCount)
        header.writeMultipleIntegers(Self.magic, Self.version, number, nonce)
        header.writeRepeatingByte(0, count: 32)
        header.writeInteger(Checksum.of(header, seed: 0))
        buffer.writeBuffer(&header)
    }

    init(number: UInt32, nonce: UInt64) {
        self.number = number
        self.nonce = nonce
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard var header = buffer.readSlice(length: Self.byteCount) else { throw .truncated("segment header") }
        let checked = header.getSlice(at: header.readerIndex, length: Self.byteCount - 8) ?? ByteBuffer()
        let magic: UInt64 = try header.decodeInteger("segment magic")
        let version: UInt32 = try header.decodeInteger("segment version")
        number = try header.decodeInteger("segment number")
        nonce = try header.decodeInteger("segment nonce")
        _ = header.readSlice(length: 32)
        let check: UInt64 = try header.decodeInteger("segment check")
        guard magic == Self.magic else { throw .invalid("segment magic") }
        guard (1...Self.version).contains(version) else { throw .invalid("segment version") }
        guard check == Checksum.of(checked, seed: 0) else { throw .invalid("segment check") }
    }
}
