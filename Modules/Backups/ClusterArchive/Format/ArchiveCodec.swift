import Hashing
import StateMachines
import TableItems
import ZlibDeflate

/// The compression, sealing and checksums of one archive. Its label gives it, in exchange for the right key.
package struct ArchiveCodec: Sendable {
    /// The most bytes in an envelope, before compression: the largest row, and a block before it.
    static let byteLimit: Int = ObjectSize.limit + 2 << 20
    /// `TOYA`.
    private static let magic: UInt32 = 0x544f_5941
    private static let format: UInt8 = 1
    private static let headerBytes: Int = 21
    /// The most bytes that DEFLATE makes of one (zlib's technical details).
    private static let mostExpansion: Int = 1032

    private enum Compression: Int, Packable {
        case raw = 0
        case deflate = 1
    }

    package let archive: UInt64
    let cipher: (any Cipher)?

    /// Returns a file with a header and one envelope.
    func file(_ name: String, with content: ByteBuffer) throws(ArchiveFailure) -> ArchiveFile {
        var bytes = header
        bytes.writeInteger(Checksum.of(bytes, seed: 0))
        try append(content, to: &bytes, named: name)
        return ArchiveFile(name: name, bytes: bytes)
    }

    func decode<Value>(
        _ file: ArchiveFile, by parse: (ByteBuffer) throws(DecodingFailure) -> Value
    ) throws(ArchiveFailure) -> Value {
        var rest = file.bytes
        guard var header = rest.readSlice(length: Self.headerBytes).flatMap({ Self.checked($0, seed: 0) }),
            let (magic, format, owner) = header.readMultipleIntegers(as: (UInt32, UInt8, UInt64).self),
            magic == Self.magic
        else { throw .damagedFile(file.name, .invalid("header")) }
        guard format == Self.format else {
            throw ArchiveFailure(
                .invalid, "the archive's file \(file.name) has format \(format): read it with a later release")
        }
        guard owner == archive else {
            throw ArchiveFailure(
                .foreign, "the file \(file.name) belongs to another archive: give each archive a place of its own")
        }
        return try decode(rest, at: Self.headerBytes, of: file.name, by: parse)
    }

    /// Appends an envelope, which opens only at this place of this file.
    func append(_ content: ByteBuffer, to file: inout ByteBuffer, named name: String) throws(ArchiveFailure) {
        guard content.readableBytes <= Self.byteLimit else {
            throw ArchiveFailure(.invalid, "\(name) would exceed the limit of \(Self.byteLimit) bytes")
        }
        let context = context(at: file.readableBytes, of: name)
        var body = Self.compressed(content)
        if let cipher { body = try cipher.seal(body, context: context) }
        file.writeImmutableBuffer(body)
        file.writeInteger(Checksum.of(body, seed: Checksum.of(context, seed: 0)))
    }

    func decode<Value>(
        _ envelope: ByteBuffer, at offset: Int, of name: String,
        by parse: (ByteBuffer) throws(DecodingFailure) -> Value
    ) throws(ArchiveFailure) -> Value {
        let context = context(at: offset, of: name)
        do throws(DecodingFailure) {
            guard var body = Self.checked(envelope, seed: Checksum.of(context, seed: 0)) else {
                throw .invalid("checksum")
            }
            if let cipher {
                guard let opened = cipher.open(body, context: context) else { throw .invalid("seal") }
                body = opened
            }
            return try parse(Self.inflated(body))
        } catch {
            throw .damagedFile(name, error)
        }
    }

    func context(at offset: Int, of name: String) -> ByteBuffer {
        var context = header
        context.pack(name, offset)
        return context
    }

    private var header: ByteBuffer {
        var header = ByteBuffer(capacity: 64)
        header.writeMultipleIntegers(Self.magic, Self.format, archive)
        return header
    }

    /// Returns the bytes before a final checksum, if it is theirs.
    private static func checked(_ bytes: ByteBuffer, seed: UInt64) -> ByteBuffer? {
        var rest = bytes
        guard rest.readableBytes >= 8, let body = rest.readSlice(length: rest.readableBytes - 8) else { return nil }
        return rest.readInteger(as: UInt64.self) == Checksum.of(body, seed: seed) ? body : nil
    }

    static func compressed(_ content: ByteBuffer) -> ByteBuffer {
        var body = ByteBuffer()
        body.pack(Compression.deflate, content.readableBytes)
        Deflate.compress(content, into: &body)
        guard body.readableBytes > content.readableBytes else { return body }
        body.clear()
        body.pack(Compression.raw)
        body.writeImmutableBuffer(content)
        return body
    }

    static func inflated(_ body: ByteBuffer) throws(DecodingFailure) -> ByteBuffer {
        var rest = body
        guard try Compression(decoding: &rest) == .deflate else { return rest }
        let count = try rest.decodeCount(limit: min(byteLimit, body.readableBytes * mostExpansion), "length")
        guard let content = Deflate.decompress(rest, byteCount: count) else { throw .invalid("compression") }
        return content
    }
}
