import StateMachines

/// A compressed, checksummed container of many small entries, for transfers and snapshots of state.
///
/// | bytes | field |
/// |---|---|
/// | 4 | magic `TOYZ` |
/// | 1 | format, 1 |
/// | 4 | byte count of the entries, uncompressed |
/// | 4 | CRC-32 of these bytes |
/// | 4 | byte count of the compressed bytes |
/// | … | raw DEFLATE (RFC 1951, zlib's level 1) of the entries, each with a varint length prefix |
///
/// The encoding of the entries is canonical, but their compression is not: another build of zlib may produce other
/// bytes. So compare batches by their entries or checksums. Decoding allocates once, after it has checked the size
/// against the limit and against the maximum that the compressed bytes can expand to.
package struct ZlibBatch: Hashable, Sendable {
    /// The entries in order. After decoding they are slices of one buffer, so copy an entry that you keep on its own.
    package var entries: [ByteBuffer]

    /// Creates a batch of these entries.
    package init(entries: [ByteBuffer] = []) {
        self.entries = entries
    }

    /// `TOYZ`.
    package static let magic: UInt32 = 0x544f_595a
    /// The format that this build writes and reads.
    package static let format: UInt8 = 1
    /// The default limit for the uncompressed size in bytes: 16 MiB. The absolute limit is 1 GiB.
    package static let defaultByteLimit = 16 << 20
    /// The default limit for the number of entries.
    package static let defaultEntryLimit = 1 << 16

    private static let greatestByteLimit = 1 << 30
    /// A compressed byte expands to at most 1,032 (zlib's technical details); the slack is for the shortest streams.
    private static let mostExpansion = 1032
    private static let expansionSlack = 64

    /// The uncompressed size of the entries in bytes, to which a decoder applies its limit.
    package var uncompressedByteCount: Int {
        entries.reduce(0) { $0 + ByteBuffer.varintByteCount(UInt64($1.readableBytes)) + $1.readableBytes }
    }

    /// Writes the container, in time and space linear in the entries; about 10 ns per byte. Above 16 MiB, the
    /// entries are not compressed.
    ///
    /// The entries must not exceed 1 GiB in total: the sender has to split them into batches.
    package func encode(into buffer: inout ByteBuffer) {
        var plain = ByteBuffer()
        plain.reserveCapacity(uncompressedByteCount)
        for entry in entries {
            plain.writePrefixed(entry)
        }
        Self.encode(prefixed: plain, into: &buffer)
    }

    /// Writes the container of entries that already have their length prefixes.
    package static func encode(prefixed plain: ByteBuffer, into buffer: inout ByteBuffer) {
        let byteCount = plain.readableBytes
        precondition(byteCount <= greatestByteLimit, "a batch of \(byteCount) bytes exceeds the limit of 1 GiB")
        buffer.writeMultipleIntegers(magic, format, UInt32(byteCount), Deflate.checksum(of: plain), 0 as UInt32)
        let start = buffer.writerIndex
        // Compressing that much would hold up an event loop for seconds.
        if byteCount > ObjectSize.large {
            Deflate.store(plain, into: &buffer)
        } else {
            Deflate.compress(plain, into: &buffer)
        }
        buffer.setInteger(UInt32(buffer.writerIndex - start), at: start - 4)
    }

    /// Decodes a container of at most `entryLimit` entries with an uncompressed size of at most `byteLimit` bytes,
    /// length prefixes included.
    ///
    /// Throws `tooLarge` before memory is allocated, and `invalid` if the checksum does not match.
    package init(
        decoding buffer: inout ByteBuffer, byteLimit: Int = Self.defaultByteLimit,
        entryLimit: Int = Self.defaultEntryLimit
    ) throws(DecodingFailure) {
        var plain = try Self.decodePrefixed(from: &buffer, byteLimit: byteLimit)
        let plainCount = plain.readableBytes
        entries = []
        while plain.readableBytes > 0 {
            // An empty entry takes one byte here, but a whole buffer in memory.
            guard entries.count < entryLimit else { throw .tooLarge("batch entries", limit: entryLimit) }
            entries.append(try plain.decodePrefixed(limit: plainCount, "batch entry"))
        }
    }

    /// Decodes a container, and returns its entries with their length prefixes.
    package static func decodePrefixed(from buffer: inout ByteBuffer, byteLimit: Int) throws(DecodingFailure)
        -> ByteBuffer
    {
        guard try buffer.decodeInteger(as: UInt32.self, "batch magic") == Self.magic else {
            throw .invalid("batch magic")
        }
        guard try buffer.decodeInteger(as: UInt8.self, "batch format") == Self.format else {
            throw .invalid("batch format")
        }
        let plainCount = Int(try buffer.decodeInteger(as: UInt32.self, "batch length"))
        let checksum: UInt32 = try buffer.decodeInteger("batch checksum")
        let compressedCount = Int(try buffer.decodeInteger(as: UInt32.self, "compressed length"))
        let limit = min(byteLimit, Self.greatestByteLimit)
        guard plainCount <= limit else { throw .tooLarge("batch length", limit: limit) }
        guard let compressed = buffer.readSlice(length: compressedCount) else { throw .truncated("compressed bytes") }
        guard plainCount <= compressedCount * Self.mostExpansion + Self.expansionSlack else {
            throw .invalid("batch length")
        }
        guard let plain = Deflate.decompress(compressed, byteCount: plainCount) else {
            throw .invalid("compressed bytes")
        }
        guard Deflate.checksum(of: plain) == checksum else { throw .invalid("batch checksum") }
        return plain
    }
}
