import StateMachines

/// An index entry without its token: 28 bytes, so that an entry takes 36, whatever the length of its key.
///
/// All fields have at most 32 bits, since one of 64 would pad the slot to 32 bytes.
struct Slot: Equatable, Sendable {
    private var hashHigh: UInt32
    private var hashLow: UInt32
    private var sequenceLow: UInt32
    private var sequenceHigh: UInt16
    /// The distance from this segment to the oldest one that may hold a record of this key; 65,535 means any segment.
    private var oldestDistance: UInt16
    /// The segment that has the record.
    private(set) var segment: UInt32
    /// The record's offset in the segment, in units of 8 bytes.
    private var offsetUnits: UInt32
    /// The record's length in units of 8 bytes, with flags in the top bits.
    private var sizeUnits: UInt32

    private static let drop: UInt32 = 0x8000_0000
    private static let deleted: UInt32 = 0x4000_0000
    private static let ending: UInt32 = 0x2000_0000
    private static let closed: UInt32 = 0x1000_0000

    /// The limit of sequence numbers, 2^48: enough for 89 years at 100,000 writes a second.
    static let sequenceLimit: UInt64 = 1 << 48

    /// Creates the slot of a record with a value.
    init(
        hash: UInt64, sequence: UInt64, segment: UInt32, offset: Int, byteCount: Int, oldest: UInt32, state: ValueState,
        isClosed: Bool = false
    ) {
        self.init(word: hash, sequence: sequence, segment: segment, offset: offset, byteCount: byteCount)
        switch state {
        case .lasting: break
        case .ending: sizeUnits |= Self.ending
        case .deleted: sizeUnits |= Self.deleted
        }
        if isClosed { sizeUnits |= Self.closed }
        let distance = segment >= oldest ? segment - oldest : 0
        oldestDistance = distance < 0xffff ? UInt16(distance) : 0xffff
    }

    /// Creates the slot of a drop. It has no hash, and uses these bits for the range of segments that may hold records
    /// it hides, `oldest…written`.
    init(dropWritten written: UInt32, oldest: UInt32, sequence: UInt64, segment: UInt32, offset: Int, byteCount: Int) {
        let range = UInt64(oldest) << 32 | UInt64(written)
        self.init(word: range, sequence: sequence, segment: segment, offset: offset, byteCount: byteCount)
        sizeUnits |= Self.drop
    }

    private init(word: UInt64, sequence: UInt64, segment: UInt32, offset: Int, byteCount: Int) {
        hashHigh = UInt32(truncatingIfNeeded: word >> 32)
        hashLow = UInt32(truncatingIfNeeded: word)
        sequenceHigh = UInt16(truncatingIfNeeded: sequence >> 32)
        sequenceLow = UInt32(truncatingIfNeeded: sequence)
        oldestDistance = 0
        self.segment = segment
        offsetUnits = UInt32(truncatingIfNeeded: offset / 8)
        sizeUnits = UInt32(truncatingIfNeeded: byteCount / 8)
    }

    /// The hash that the writer gave for comparing records. For a drop, its range of segments.
    var hash: UInt64 { UInt64(hashHigh) << 32 | UInt64(hashLow) }
    var sequence: UInt64 { UInt64(sequenceHigh) << 32 | UInt64(sequenceLow) }
    var offset: Int { Int(offsetUnits) * 8 }
    var byteCount: Int { Int(sizeUnits & 0x0fff_ffff) * 8 }
    var isDrop: Bool { sizeUnits & Self.drop != 0 }
    /// Whether the record's value is ``ValueState/deleted``.
    var isDeleted: Bool { sizeUnits & Self.deleted != 0 }
    /// Whether the record's value is ``ValueState/ending(_:)``. The time is in the record's head.
    var ends: Bool { sizeUnits & Self.ending != 0 }
    /// Whether the record is the head or a page of a group.
    var isClosed: Bool { sizeUnits & Self.closed != 0 }

    /// The oldest segment that may hold a record of this key.
    var oldest: UInt32 {
        if isDrop { return hashHigh }
        return oldestDistance == 0xffff ? 0 : segment - min(segment, UInt32(oldestDistance))
    }

    /// For a drop, the segment that it was first written to. No newer segment holds a record that it hides.
    var written: UInt32 { hashLow }

    /// Returns the slot of the same record at another place.
    func moved(to segment: UInt32, offset: Int, oldest: UInt32) -> Slot {
        guard !isDrop else {
            return Slot(
                dropWritten: written, oldest: oldest, sequence: sequence, segment: segment, offset: offset,
                byteCount: byteCount)
        }
        return Slot(
            hash: hash, sequence: sequence, segment: segment, offset: offset, byteCount: byteCount, oldest: oldest,
            state: isDeleted ? .deleted : ends ? .ending(0) : .lasting, isClosed: isClosed)
    }

    /// Returns the slot of the same record after its value has expired and shrunk to fewer bytes.
    func shrunk(to byteCount: Int) -> Slot {
        var slot = self
        slot.sizeUnits = UInt32(truncatingIfNeeded: byteCount / 8) | Self.deleted | sizeUnits & Self.closed
        return slot
    }

    func entry(token: UInt64, mayHaveEnded: Bool) -> IndexEntry {
        var entry: IndexEntry = IndexEntry(
            token: token, hash: hash, sequence: sequence, byteCount: byteCount, isDeleted: isDeleted,
            mayHaveEnded: mayHaveEnded)
        entry.isClosed = isClosed
        entry.ends = ends
        return entry
    }
}

extension Slot {
    /// The size of a slot in a checkpoint, in bytes.
    static let encodedByteCount = 28

    func encode(into writer: inout FieldWriter) {
        writer.writeInteger(hash)
        writer.writeInteger(sequenceLow)
        writer.writeInteger(sequenceHigh)
        writer.writeInteger(oldestDistance)
        writer.writeInteger(segment)
        writer.writeInteger(offsetUnits)
        writer.writeInteger(sizeUnits)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard
            let fields = buffer.readMultipleIntegers(
                as: (UInt32, UInt32, UInt32, UInt16, UInt16, UInt32, UInt32, UInt32).self)
        else { throw .truncated("slot") }
        (hashHigh, hashLow, sequenceLow, sequenceHigh, oldestDistance, segment, offsetUnits, sizeUnits) = fields
    }
}
