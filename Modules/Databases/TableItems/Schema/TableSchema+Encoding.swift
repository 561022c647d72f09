import StateMachines

extension TableSchema: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, name, key) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        indexes = try buffer.unpack()
        let flags = try buffer.decodeCount(limit: 7, "flags")
        if flags & 1 != 0 { expiry = try ExpirySchema(decoding: &buffer) }
        if flags & 2 != 0 {
            sharding = try buffer.unpack()
            guard sharding != .standard else { throw .invalid("shards") }
        }
        if flags & 4 != 0 { stream = try StreamSchema(decoding: &buffer) }
    }

    /// Release 0.5 rejects all flags but the first, so it never uses the wrong shard, or writes without a note.
    package func encode(into buffer: inout ByteBuffer) {
        let flags: Int = (expiry == nil ? 0 : 1) | (sharding == .standard ? 0 : 2) | (stream == nil ? 0 : 4)
        buffer.pack(id, name, key, indexes, flags)
        expiry?.encode(into: &buffer)
        if sharding != .standard { sharding.encode(into: &buffer) }
        stream?.encode(into: &buffer)
    }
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
