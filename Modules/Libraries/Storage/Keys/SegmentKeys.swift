import StateMachines

/// The keys of the objects in a part of a segment, as read from the log.
struct SegmentKeys {
    private static let longRead: Int = 256 << 10
    /// What is read after a large value, in bytes, because the next one is probably large too.
    private static let shortRead: Int = 4 << 10
    /// The most records with unknown keys that a segment may have.
    private static let unknownLimit: Int = 1024

    var builder: KeyTableBuilder = KeyTableBuilder()
    /// The live records whose keys cannot be read; `nil` if the heads of all records, live or not, are intact.
    private(set) var unknown: [IndexEntry]?
    private(set) var bytesRead: Int = 0

    /// Reads the heads from an offset on. If there is a gap among them, the index tells where the live records are.
    init(of segment: SegmentState, from offset: Int, in engine: LogEngine) throws(StorageFailure) {
        if (try? readHeads(of: segment, from: offset)) == true { return }
        var unknown: [IndexEntry] = []
        for (token, slot) in engine.slots(of: .objects, in: segment.number) where !slot.isDrop {
            if let start = try? Candidate(slot: slot, segment: segment).readStart() {
                builder.add(start.key, token: token, sequence: slot.sequence)
            } else {
                unknown.append(slot.entry(token: token, mayHaveEnded: false))
                guard unknown.count <= Self.unknownLimit else { throw .damaged }
            }
        }
        self.unknown = unknown
    }

    /// Returns whether the heads have no gap.
    private mutating func readHeads(of segment: SegmentState, from offset: Int) throws(StorageFailure) -> Bool {
        var (position, step): (Int, Int) = (offset, Self.longRead)
        while position < segment.end {
            let bytes: ByteBuffer = try segment.file.read(min(step, segment.end - position), at: position)
            let (start, wasLong): (Int, Bool) = (position, step == Self.longRead)
            (bytesRead, step) = (bytesRead + bytes.readableBytes, Self.longRead)
            while case let index = bytes.readerIndex + position - start, index < bytes.writerIndex {
                if let head = RecordHead(in: bytes, at: index),
                    head.isIntact(in: bytes, at: index, offset: position, nonce: segment.nonce)
                {
                    if head.kind == .put, head.space == .objects, let key = head.key(in: bytes, at: index) {
                        builder.add(key, token: head.token, sequence: head.sequence)
                    }
                    position += head.recordByteCount
                    step = head.valueCount >= 16 << 10 ? Self.shortRead : Self.longRead
                } else if BatchHeader(in: bytes, at: index) != nil {
                    position += BatchHeader.byteCount
                } else {
                    break
                }
            }
            if position == start, wasLong { return false }
        }
        return true
    }
}
