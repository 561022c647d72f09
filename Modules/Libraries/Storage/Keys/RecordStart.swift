import StateMachines
import Synchronization

/// The head and the key of a record, which match their check, and the first bytes of its value, which are unchecked.
struct RecordStart: Sendable {
    /// The size up to which it is as cheap to read a whole record, in bytes.
    static let byteCount: Int = 4 << 10

    let head: RecordHead
    let key: ByteBuffer
    let valueStart: ByteBuffer
}

extension Candidate {
    /// Reads the start of the record. Returns `nil` if its head or its key is damaged.
    func readStart() throws(StorageFailure) -> RecordStart? {
        var bytes: ByteBuffer = try read(min(slot.byteCount, RecordStart.byteCount))
        guard let head = RecordHead(in: bytes, at: bytes.readerIndex), head.sequence == slot.sequence else {
            return nil
        }
        let keyEnd: Int = RecordHead.byteCount + head.keyCount
        if keyEnd > RecordStart.byteCount / 2 { bytes = try read(min(slot.byteCount, keyEnd + RecordStart.byteCount)) }
        guard head.isIntact(in: bytes, at: bytes.readerIndex, offset: slot.offset, nonce: nonce),
            let key = head.key(in: bytes, at: bytes.readerIndex)
        else { return nil }
        bytes.moveReaderIndex(forwardBy: keyEnd)
        return RecordStart(head: head, key: key, valueStart: bytes)
    }
}

extension LogEngine {
    /// Reads the start of an object's record. Returns `nil` if it was replaced or dropped, or cannot be read.
    func start(of entry: IndexEntry) -> RecordStart? {
        let candidate: Candidate? = catalog.withLock { catalog in
            guard let slot = catalog.slot(of: entry.token, sequence: entry.sequence, in: .objects), !slot.isDrop,
                let segment = catalog.index(of: slot.segment)
            else { return nil }
            return Candidate(slot: slot, segment: catalog.segments[segment])
        }
        return try? candidate?.readStart()
    }
}
