import Causality
import Coordinator
import Ring
import StateMachines

// A scan: partitions as in PartitionSet+Encoding, first token 8 bytes, prefix with its length, limit varint ≤ 1000.
//
// Its answer: ring epoch 16 bytes, generation varint, 0 or 1 and the next token, number of unreadable tokens varint and
// 8 bytes for each, the entries as one ZlibBatch.

extension KeyScan {
    func encode(into buffer: inout ByteBuffer) {
        partitions.encode(into: &buffer)
        buffer.writeInteger(from)
        buffer.writePrefixed(prefix)
        buffer.writeNumber(limit)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init(
            partitions: try PartitionSet(decoding: &buffer), from: try buffer.decodeInteger("token"),
            prefix: try buffer.decodePrefixed(limit: RequestLimits.keyBytes, "prefix"),
            limit: try buffer.decodeCount(limit: ListRequest.keyLimit, "keys to scan"))
    }
}

extension ScannedKeys {
    func encode(into buffer: inout ByteBuffer) {
        epoch.encode(into: &buffer)
        buffer.writeVarint(generation.number)
        buffer.writeInteger(UInt8(next == nil ? 0 : 1))
        if let next { buffer.writeInteger(next) }
        buffer.writeNumber(unreadable.count)
        for token in unreadable { buffer.writeInteger(token) }
        TransferEntry.encode(entries, into: &buffer)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let epoch = try RingEpoch(decoding: &buffer)
        self.init(generation: ReapGeneration(try buffer.decodeVarint("generation")))
        self.epoch = epoch
        if try buffer.decodeFlag("next token") { next = try buffer.decodeInteger(as: UInt64.self, "next token") }
        for _ in 0..<(try buffer.decodeCount(limit: HandoffLimits.batchEntries, "unreadable tokens")) {
            unreadable.append(try buffer.decodeInteger("token"))
        }
        entries = try TransferEntry.decode(from: &buffer)
    }
}
