import StateMachines

/// The keys of the objects that a store has written last, in memory, in the order of their sequence numbers.
package struct ChangeJournal: Sendable {
    package struct Entry: Equatable, Sendable {
        package let key: ByteBuffer
        package let hash: UInt64
        package let sequence: UInt64
    }

    /// The entries of one batch: for each the sequence number, the hash and the key.
    private struct Chunk: Sendable {
        let bytes: ByteBuffer
        let last: UInt64

        var cost: Int { bytes.capacity + 128 }
    }

    /// The sequence number after which the journal has every write that clients can see.
    package private(set) var start: UInt64
    /// The sequence number up to which it has them.
    package private(set) var end: UInt64
    /// Whether this is a part that ends before its journal did.
    package private(set) var isCut: Bool = false
    private var chunks: ArraySlice<Chunk> = []
    private var byteCount: Int = 0

    init(after sequence: UInt64) {
        (start, end) = (sequence, sequence)
    }

    /// Adds the objects of a batch whose first operation has this sequence number, and forgets the oldest ones.
    mutating func add(_ batch: WriteBatch, first: UInt64, byteLimit: Int) {
        var bytes: ByteBuffer = ByteBuffer(capacity: 64)
        for index in batch.operations.indices where batch.operations[index].isObject {
            end = first + UInt64(index)
            guard batch.operations[index].isChange else { continue }
            bytes.writeMultipleIntegers(end, batch.operations[index].hash)
            bytes.writePrefixed(batch.operations[index].key)
        }
        guard bytes.readableBytes > 0 else { return }
        let chunk: Chunk = Chunk(bytes: bytes, last: end)
        chunks.append(chunk)
        byteCount += chunk.cost
        guard byteCount > byteLimit else { return }
        // A slice keeps what it has removed, so a quarter is removed at once, and the rest is copied.
        while byteCount > byteLimit / 4 * 3, let oldest = chunks.popFirst() {
            (start, byteCount) = (oldest.last, byteCount - oldest.cost)
        }
        chunks = Array(chunks)[...]
    }

    /// Returns the part after a sequence number, or `nil` if some of that is forgotten. It ends after about `byteLimit`
    /// bytes.
    func part(after sequence: UInt64, byteLimit: Int = .max) -> ChangeJournal? {
        guard sequence >= start else { return nil }
        var part: ChangeJournal = ChangeJournal(after: sequence)
        // A copy, because a shared array would make the writer copy all of it.
        for chunk in chunks[chunks.indices.partitionPoint { chunks[$0].last > sequence }...] {
            part.isCut = part.byteCount >= byteLimit
            if part.isCut { break }
            part.chunks.append(chunk)
            (part.end, part.byteCount) = (chunk.last, part.byteCount + chunk.cost)
        }
        // Records in which clients see no difference have no entries.
        if !part.isCut { part.end = max(end, sequence) }
        return part
    }

    /// Passes the entries to `body` while that returns `true`. Returns whether it has done so for all.
    package func allSatisfy(_ body: (Entry) -> Bool) -> Bool {
        chunks.allSatisfy { chunk in
            var bytes: ByteBuffer = chunk.bytes
            while let (sequence, hash) = bytes.readMultipleIntegers(as: (UInt64, UInt64).self),
                let key = try? bytes.decodePrefixed(limit: WriteBatch.keyByteLimit, "key")
            {
                if sequence > start, !body(Entry(key: key, hash: hash, sequence: sequence)) { return false }
            }
            return true
        }
    }
}

extension WriteBatch.Operation {
    /// Whether it stores an object of a client.
    var isObject: Bool { space == .objects && !isDrop && !isClosed }
}
