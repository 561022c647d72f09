import StateMachines

extension TableSchema: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, name, key) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (indexes, expiry) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(id, name, key, indexes, expiry) }
}

extension IndexSchema: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, name, key) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (isGlobal, projected) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(id, name, key, isGlobal, projected) }
}

extension ExpirySchema: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, attribute) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(id, attribute) }
}

extension KeySchema: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (partition, sort) = try (buffer.unpack(), buffer.unpack())
        guard !partition.isEmpty else { throw .invalid("partition key") }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(partition, sort) }
}

extension KeyAttribute: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        name = try buffer.unpack()
        guard let known = Kind(rawValue: try buffer.unpack()) else { throw .invalid("type of a key") }
        kind = known
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(name, kind.rawValue) }
}

extension ItemKey: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (partition, sort) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(partition, sort) }
}
