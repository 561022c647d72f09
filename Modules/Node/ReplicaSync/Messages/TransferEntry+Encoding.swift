import Causality
import Coordinator
import StateMachines
import ZlibDeflate

extension TransferEntry {
    /// The maximum uncompressed size of the entries of one message: 268 MiB. This is far more than the target size of
    /// a batch, because a single entry can be as large as a record of a store, and has to fit.
    package static let batchByteLimit: Int = ObjectSize.batchLimit

    /// Writes key and object, and then the generation as a varint, unless it is the first.
    package func encode(into buffer: inout ByteBuffer) {
        let limit =
            ByteBuffer.prefixedByteLimit(key.readableBytes) + object.encodedByteLimit + ByteBuffer.varintByteLimit
        buffer.writeFields(byteLimit: limit) { writer in
            writer.writePrefixed(key)
            object.encode(into: &writer)
            if generation != .first { writer.writeVarint(generation.number) }
        }
    }

    /// Decodes an entry that fills the buffer; key and values are slices.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            let key = try reader.decodeKey()
            return TransferEntry(key: key, object: try Object(decoding: &reader))
        }
        guard buffer.readableBytes > 0 else { return }
        generation = try ReapGeneration(decoding: &buffer)
        guard generation != .first else { throw .invalid("entry of a batch") }
    }

    /// Writes entries as one ``ZlibBatch``. The receiver rejects more than `HandoffLimits.batchEntries` entries or more
    /// than ``batchByteLimit`` bytes.
    static func encode(_ entries: [TransferEntry], into buffer: inout ByteBuffer) {
        EncodedEntries(entries).encode(into: &buffer)
    }

    /// Decodes entries from one ``ZlibBatch``; all keys and values are slices of one buffer.
    static func decode(from buffer: inout ByteBuffer) throws(DecodingFailure) -> [TransferEntry] {
        let batch = try ZlibBatch(
            decoding: &buffer, byteLimit: batchByteLimit, entryLimit: HandoffLimits.batchEntries)
        var entries: [TransferEntry] = []
        entries.reserveCapacity(batch.entries.count)
        for var bytes in batch.entries {
            entries.append(try TransferEntry(decoding: &bytes))
            try bytes.decodeEnd("entry of a batch")
        }
        return entries
    }
}
