import Causality
import Coordinator
import StateMachines

// An exchange: fingerprint and hash in 8 bytes each, generation as a varint, the key with a length prefix, the object.
//
// An answer: one byte, 1 the same, 2 a copy, 3 different view, 4 abstains. The object follows 2.

extension Exchange {
    package func encode(into buffer: inout ByteBuffer) {
        let limit = 19 + ByteBuffer.varintByteLimit + ByteBuffer.prefixedByteLimit(key.readableBytes)
        buffer.writeFields(byteLimit: limit + object.encodedByteLimit) { writer in
            writer.writeInteger(fingerprint)
            writer.writeInteger(hash)
            writer.writeVarint(generation.number)
            writer.writePrefixed(key)
            object.encode(into: &writer)
        }
        if leavesReserve { buffer.writeExtension(.leavesReserve) { _ in } }
    }

    /// Decodes an exchange that fills the buffer. Key and values are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            let fingerprint = try reader.decodeInteger(as: UInt64.self, "fingerprint")
            let hash = try reader.decodeInteger(as: UInt64.self, "hash")
            let generation = ReapGeneration(try reader.decodeVarint("generation"))
            let key = try reader.decodeKey()
            return Exchange(
                key: key, object: try Object(decoding: &reader), hash: hash, fingerprint: fingerprint,
                generation: generation)
        }
        try buffer.decodeExtensions("exchange") { (tag, _) throws(DecodingFailure) in
            if tag == .leavesReserve { leavesReserve = true }
        }
    }
}

extension ExchangeAnswer {
    private enum Tag: UInt8 {
        case same = 1
        case copy, differentView, abstains
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .same: buffer.writeInteger(Tag.same.rawValue)
        case .differentView: buffer.writeInteger(Tag.differentView.rawValue)
        case .abstains: buffer.writeInteger(Tag.abstains.rawValue)
        case .lacksRoom, .lacksRecords:
            buffer.writeInteger(Tag.abstains.rawValue)
            buffer.writeExtension(self == .lacksRoom ? .lacksRoom : .lacksRecords) { _ in }
        case .copy(let object):
            buffer.writeInteger(Tag.copy.rawValue)
            object.encode(into: &buffer)
        }
    }

    /// Decodes an answer that fills the buffer. Values are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("answer to an exchange")) {
        case .same: self = .same
        case .copy: self = .copy(try Object(decoding: &buffer))
        case .differentView: self = .differentView
        case .abstains: self = .abstains
        case nil: throw .invalid("answer to an exchange")
        }
        try buffer.decodeExtensions("answer to an exchange") { (tag, _) throws(DecodingFailure) in
            if tag == .lacksRoom, self == .abstains { self = .lacksRoom }
            if tag == .lacksRecords, self == .abstains { self = .lacksRecords }
        }
    }
}
