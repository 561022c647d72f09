import Hashing
import StateMachines

/// The list of the files that make up the store. For each change, it is rewritten, synced, and put in place by a
/// rename.
struct Manifest: Equatable, Sendable {
    static let magic: UInt64 = 0x746f_796d_616e_6966  // "toymanif"
    /// Version 1 had no records with a ``ValueState``.
    static let version: UInt32 = 2
    /// Release 0.6 would let a newer record take the place of an unindexed drop, and so must not open such a store.
    static let versionWithUnindexedDrops: UInt32 = 3
    static let segmentLimit = 1 << 20
    /// Twice the size of the largest segment.
    static let offsetLimit: UInt64 = 1 << 31

    /// One segment.
    struct Segment: Equatable, Sendable {
        var number: UInt32
        var nonce: UInt64
        /// The offset up to which it is valid; 0 while it is being written.
        var end: UInt64
        /// Whether damage was found in it, and it still has something that is needed.
        var isDamaged = false
        /// The offset from which on batches may not be on disk, or `nil` if all are.
        var unsynced: UInt64?
    }

    /// A file that has the index as it was at some position of the log.
    struct Checkpoint: Equatable, Sendable {
        var number: UInt32
        /// The position in the log: everything after it is newer than the checkpoint.
        var segment: UInt32
        var offset: UInt64
    }

    var isClean = false
    var hasUnindexedDrops: Bool = false
    var nextSegment: UInt32 = 1
    /// A limit: all sequence numbers in use when the manifest was written are lower.
    var nextSequence: UInt64 = 1
    var nextCheckpoint: UInt32 = 1
    var checkpoint: Checkpoint?
    /// Records below this sequence number may be missing; 0 if none are.
    var lossSequence: UInt64 = 0
    /// Sorted by number.
    var segments: [Segment] = []

    init() {}

    func encode(into buffer: inout ByteBuffer) {
        var bytes = ByteBuffer()
        let damaged = segments.filter(\.isDamaged)
        let unsynced = segments.filter { $0.unsynced != nil }
        let flags =
            (isClean ? 1 : 0) | (lossSequence > 0 ? 2 : 0) | (damaged.isEmpty ? 0 : 4) | (unsynced.isEmpty ? 0 : 8)
        bytes.writeMultipleIntegers(
            Self.magic, hasUnindexedDrops ? Self.versionWithUnindexedDrops : Self.version, UInt32(flags))
        bytes.writeMultipleIntegers(nextSegment, nextSequence, nextCheckpoint)
        bytes.writeMultipleIntegers(checkpoint?.number ?? 0, checkpoint?.segment ?? 0, checkpoint?.offset ?? 0)
        bytes.writeInteger(UInt32(truncatingIfNeeded: segments.count))
        for segment in segments {
            bytes.writeMultipleIntegers(segment.number, segment.nonce, segment.end)
        }
        if lossSequence > 0 { bytes.writeInteger(lossSequence) }
        if !damaged.isEmpty {
            bytes.writeInteger(UInt32(truncatingIfNeeded: damaged.count))
            for segment in damaged { bytes.writeInteger(segment.number) }
        }
        if !unsynced.isEmpty {
            bytes.writeInteger(UInt32(truncatingIfNeeded: unsynced.count))
            for segment in unsynced { bytes.writeMultipleIntegers(segment.number, segment.unsynced ?? 0) }
        }
        bytes.writeInteger(Checksum.of(bytes, seed: 0))
        buffer.writeBuffer(&bytes)
    }

    /// Reads a whole manifest. The failure names "manifest version" if it is intact but has another version.
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard
            buffer.readableBytes >= 8,
            let checked = buffer.getSlice(at: buffer.readerIndex, length: buffer.readableBytes - 8),
            let check = buffer.getInteger(at: buffer.writerIndex - 8, as: UInt64.self)
        else { throw .truncated("manifest") }
        guard check == Checksum.of(checked, seed: 0) else { throw .invalid("manifest check") }
        guard try buffer.decodeInteger(as: UInt64.self, "manifest magic") == Self.magic else {
            throw .invalid("manifest magic")
        }
        let version: UInt32 = try buffer.decodeInteger("manifest version")
        guard (1...Self.versionWithUnindexedDrops).contains(version) else { throw .invalid(Self.versionField) }
        hasUnindexedDrops = version == Self.versionWithUnindexedDrops
        let flags: UInt32 = try buffer.decodeInteger("manifest flags")
        guard flags <= 15 else { throw .invalid("manifest flags") }
        isClean = flags & 1 != 0
        let hasLoss = flags & 2 != 0
        nextSegment = try buffer.decodeInteger("manifest next segment")
        nextSequence = try buffer.decodeInteger("manifest next sequence")
        nextCheckpoint = try buffer.decodeInteger("manifest next checkpoint")
        let checkpoint = Checkpoint(
            number: try buffer.decodeInteger("checkpoint number"),
            segment: try buffer.decodeInteger("checkpoint segment"),
            offset: try buffer.decodeInteger("checkpoint offset"))
        self.checkpoint = checkpoint.number == 0 ? nil : checkpoint
        let count: UInt32 = try buffer.decodeInteger("segment count")
        guard count <= UInt32(Self.segmentLimit) else { throw .tooLarge("segment count", limit: Self.segmentLimit) }
        guard buffer.readableBytes >= Int(count) * 20 + 8 else { throw .truncated("manifest segments") }
        segments.reserveCapacity(Int(count))
        for _ in 0..<count {
            segments.append(
                Segment(
                    number: try buffer.decodeInteger("segment number"),
                    nonce: try buffer.decodeInteger("segment nonce"),
                    end: try buffer.decodeInteger("segment end")))
        }
        guard zip(segments, segments.dropFirst()).allSatisfy({ $0.number < $1.number }) else {
            throw .invalid("segment order")
        }
        if hasLoss { lossSequence = try buffer.decodeInteger("manifest loss") }
        if flags & 4 != 0 { try decodeDamaged(from: &buffer) }
        if flags & 8 != 0 { try decodeUnsynced(from: &buffer) }
        guard buffer.readableBytes == 8 else { throw .invalid("manifest length") }
        guard hasPossibleNumbers else { throw .invalid("manifest numbers") }
        _ = buffer.readSlice(length: 8)
    }

    /// Whether an engine can have written its offsets and counters, so that a start can compute with them.
    private var hasPossibleNumbers: Bool {
        let offsets: [UInt64] = segments.flatMap { [$0.end, $0.unsynced ?? 0] } + [checkpoint?.offset ?? 0]
        return offsets.allSatisfy { $0 < Self.offsetLimit } && segments.allSatisfy { $0.number < .max }
            && nextCheckpoint < .max / 2 && nextSequence < .max / 2
    }

    private mutating func decodeDamaged(from buffer: inout ByteBuffer) throws(DecodingFailure) {
        let count: UInt32 = try buffer.decodeInteger("damaged segment count")
        guard count <= UInt32(segments.count) else { throw .invalid("damaged segment count") }
        var numbers: Set<UInt32> = []
        for _ in 0..<count { numbers.insert(try buffer.decodeInteger("damaged segment")) }
        for index in segments.indices { segments[index].isDamaged = numbers.contains(segments[index].number) }
    }

    private mutating func decodeUnsynced(from buffer: inout ByteBuffer) throws(DecodingFailure) {
        let count: UInt32 = try buffer.decodeInteger("unsynced segment count")
        guard count <= UInt32(segments.count) else { throw .invalid("unsynced segment count") }
        var offsets: [UInt32: UInt64] = [:]
        for _ in 0..<count {
            let number: UInt32 = try buffer.decodeInteger("unsynced segment")
            offsets[number] = try buffer.decodeInteger("unsynced offset")
        }
        for index in segments.indices { segments[index].unsynced = offsets[segments[index].number] }
    }

    static let versionField = "manifest version"
}
