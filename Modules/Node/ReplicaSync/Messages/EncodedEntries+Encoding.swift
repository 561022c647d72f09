import Causality
import StateMachines
import ZlibDeflate

extension EncodedEntries {
    /// Encodes entries.
    package init(_ entries: [TransferEntry]) {
        self.init(reserving: entries.storedByteCount)
        var entry = ByteBuffer()
        for index in entries.indices {
            entry.clear()
            entries[index].encode(into: &entry)
            bytes.writePrefixed(entry)
        }
        count = entries.count
    }

    /// Creates an empty list with room for this number of bytes.
    package init(reserving byteCount: Int) {
        self.init()
        bytes.reserveCapacity(byteCount)
    }

    /// Adds an entry whose object is encoded already.
    package mutating func append(key: ByteBuffer, encodedObject: ByteBuffer, generation: ReapGeneration) {
        let byteCount =
            ByteBuffer.varintByteCount(UInt64(key.readableBytes)) + key.readableBytes + encodedObject.readableBytes
            + (generation == .first ? 0 : ByteBuffer.varintByteCount(generation.number))
        bytes.writeFields(byteLimit: ByteBuffer.prefixedByteLimit(byteCount) + ByteBuffer.varintByteLimit) { writer in
            writer.writeVarint(UInt64(byteCount))
            writer.writePrefixed(key)
            writer.writeBytes(encodedObject)
            if generation != .first { writer.writeVarint(generation.number) }
        }
        count += 1
    }

    /// Passes each entry to `body`, except for malformed ones. Keys and values are slices of one buffer.
    package func forEach(_ body: (consuming TransferEntry) -> Void) {
        var rest = bytes
        while var bytes = try? rest.decodePrefixed(limit: rest.readableBytes, "batch entry") {
            if let entry = try? TransferEntry(decoding: &bytes), bytes.readableBytes == 0 { body(entry) }
        }
    }

    /// Writes the entries as one ``ZlibBatch``. The receiver rejects more than `HandoffLimits.batchEntries` entries or
    /// more than `TransferEntry.batchByteLimit` bytes.
    func encode(into buffer: inout ByteBuffer) {
        ZlibBatch.encode(prefixed: bytes, into: &buffer)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init()
        bytes = try ZlibBatch.decodePrefixed(from: &buffer, byteLimit: TransferEntry.batchByteLimit)
        var rest = bytes
        while rest.readableBytes > 0 {
            guard count < HandoffLimits.batchEntries else {
                throw .tooLarge("batch entries", limit: HandoffLimits.batchEntries)
            }
            _ = try rest.decodePrefixed(limit: bytes.readableBytes, "batch entry")
            count += 1
        }
    }
}
