import Hashing
import PlantedBugs
import StateMachines

/// The 56 bytes before each record's key and value.
///
/// The first check covers the rest of the head and the key. It is seeded with the segment's nonce and the record's
/// offset, so a record is only valid where it was written. The second one covers the value and is seeded with the
/// sequence number, so compaction can move it along with the record.
struct RecordHead: Equatable, Sendable {
    static let byteCount = 56

    enum Kind: UInt8, Sendable {
        case put = 1
        case drop = 2
    }

    /// Flags that share a byte with the kind.
    private enum Flag {
        static let hasState: UInt8 = 0x10
        static let isDeleted: UInt8 = 0x20
        static let ends: UInt8 = 0x40
    }

    var check: UInt64 = 0
    var kind: Kind
    var space: Space
    var keyCount: Int
    var valueCount: Int
    var sequence: UInt64
    var token: UInt64
    var hash: UInt64
    var valueCheck: UInt64
    var oldest: UInt32
    /// For a drop, the segment that it was first written to.
    var written: UInt32
    /// The state of a put's value; `nil` if a release before 0.2 wrote it.
    var state: ValueState?

    /// The hash of a drop without a key, which hides all older records of its token. Other drops have 0.
    static let hashOfWholeToken: UInt64 = 1

    var dropsWholeToken: Bool { kind == .drop && hash == Self.hashOfWholeToken }

    /// The size of the record in the log: head, key and value, padded to a multiple of 8.
    var recordByteCount: Int { Self.recordByteCount(keyCount: keyCount, valueCount: valueCount) }

    static func recordByteCount(keyCount: Int, valueCount: Int) -> Int {
        (byteCount + keyCount + valueCount + 7) & ~7
    }

    /// Returns the seed of the checks at this offset of a segment.
    static func seed(nonce: UInt64, offset: Int) -> UInt64 {
        // The factor is odd, so that different offsets have different seeds.
        nonce ^ (UInt64(truncatingIfNeeded: offset) &* 0x9e37_79b9_7f4a_7c15)
    }

    /// Returns the check of a value.
    static func valueCheck(_ value: ByteBuffer, sequence: UInt64) -> UInt64 {
        Checksum.of(value, seed: sequence)
    }

    /// Writes the head and the key, and returns the first check.
    func encode(key: ByteBuffer, at offset: Int, nonce: UInt64, into writer: inout FieldWriter) -> UInt64 {
        let start = writer.byteCount
        writer.writeInteger(0 as UInt64)
        writer.writeInteger(kind.rawValue | flags)
        writer.writeInteger(space.rawValue)
        writer.writeInteger(UInt16(truncatingIfNeeded: keyCount))
        writer.writeInteger(UInt32(truncatingIfNeeded: valueCount))
        writer.writeInteger(sequence)
        writer.writeInteger(token)
        writer.writeInteger(hash)
        writer.writeInteger(valueCheck)
        writer.writeInteger(oldest)
        if case .ending(let seconds)? = state {
            writer.writeInteger(seconds)
        } else {
            writer.writeInteger(written)
        }
        writer.writeBytes(key)
        let check = writer.withBytes(from: start + 8) { bytes in
            Checksum.of(bytes, seed: Self.seed(nonce: nonce, offset: offset))
        }
        writer.setInteger(check, at: start)
        return check
    }

    private var flags: UInt8 {
        switch state {
        case nil: 0
        case .lasting: Flag.hasState
        case .ending: Flag.hasState | Flag.ends
        case .deleted: Flag.hasState | Flag.isDeleted
        }
    }

    /// Reads the head at `index` of a buffer without verifying its checks. Returns `nil` if there cannot be a head.
    init?(in buffer: ByteBuffer, at index: Int) {
        let head: RecordHead? = buffer.withUnsafeReadableBytes { bytes in
            let start = index - buffer.readerIndex
            guard start >= 0, bytes.count - start >= Self.byteCount else { return nil }
            return RecordHead(UnsafeRawBufferPointer(rebasing: bytes[start..<start + Self.byteCount]))
        }
        guard let head else { return nil }
        self = head
    }

    /// Reads the head in these 56 bytes.
    private init?(_ bytes: UnsafeRawBufferPointer) {
        func field<Value: FixedWidthInteger>(_ offset: Int) -> Value {
            Value(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Value.self))
        }
        let kindAndFlags: UInt8 = field(8)
        guard let kind = Kind(rawValue: kindAndFlags & 0x0f), let space = Space(rawValue: field(9)) else { return nil }
        check = field(0)
        self.kind = kind
        self.space = space
        keyCount = Int(field(10) as UInt16)
        valueCount = Int(field(12) as UInt32)
        (sequence, token, hash) = (field(16), field(24), field(32))
        (valueCheck, oldest, written) = (field(40), field(48), field(52))
        switch kindAndFlags & 0xf0 {
        case 0: state = nil
        case Flag.hasState where kind == .put: state = .lasting
        case Flag.hasState | Flag.isDeleted where kind == .put: state = .deleted
        case Flag.hasState | Flag.ends where kind == .put: (state, written) = (.ending(written), 0)
        default: return nil
        }
        guard valueCount <= WriteBatch.valueByteLimit, sequence < Slot.sequenceLimit else { return nil }
    }

    init(
        kind: Kind, space: Space, keyCount: Int, valueCount: Int, sequence: UInt64, token: UInt64, hash: UInt64,
        valueCheck: UInt64, oldest: UInt32, written: UInt32, state: ValueState?
    ) {
        self.kind = kind
        self.space = space
        self.keyCount = keyCount
        self.valueCount = valueCount
        self.sequence = sequence
        self.token = token
        self.hash = hash
        self.valueCheck = valueCheck
        self.oldest = oldest
        self.written = written
        self.state = state
    }

    /// Returns whether the head at `index` of the buffer, which has this `offset` in its segment, matches its check.
    func isIntact(in buffer: ByteBuffer, at index: Int, offset: Int, nonce: UInt64) -> Bool {
        buffer.withUnsafeReadableBytes { bytes in
            let start = index - buffer.readerIndex
            let range = start + 8..<start + Self.byteCount + keyCount
            return range.upperBound <= bytes.count
                && Checksum.of(
                    UnsafeRawBufferPointer(rebasing: bytes[range]), seed: Self.seed(nonce: nonce, offset: offset))
                    == check
        }
    }

    /// Returns the key after the head at `index`, as a slice.
    func key(in buffer: ByteBuffer, at index: Int) -> ByteBuffer? {
        buffer.getSlice(at: index + Self.byteCount, length: keyCount)
    }

    /// Returns the value after the key, as a slice, or `nil` if it does not match its check.
    func value(in buffer: ByteBuffer, at index: Int) -> ByteBuffer? {
        guard let value = buffer.getSlice(at: index + Self.byteCount + keyCount, length: valueCount) else { return nil }
        if PlantedBug.valueIsNotChecked.isPlanted { return value }
        return Self.valueCheck(value, sequence: sequence) == valueCheck ? value : nil
    }
}
