import CSystemZlib
import StateMachines

/// Compression with zlib, for data whose length is known in advance.
package enum Deflate {
    /// zlib's fastest level, which yields a third of the size in a quarter of level 6's time.
    private static let level: Int32 = 1
    /// The maximum size of a block without compression.
    private static let storedBlockLimit = 0xffff
    /// The size of the sample that decides whether to compress. Shorter data is always compressed.
    private static let sampleByteCount = 1 << 12

    /// Returns the CRC-32 of RFC 1952.
    static func checksum(of bytes: ByteBuffer) -> UInt32 {
        bytes.withUnsafeReadableBytes { bytes in
            toystore_crc32(bytes.bindMemory(to: UInt8.self).baseAddress, bytes.count)
        }
    }

    /// Writes the raw DEFLATE compression of at most 1 GiB. Bytes that hardly shrink are stored as they are, because
    /// trying to compress them takes longer than to send them.
    package static func compress(_ plain: ByteBuffer, into buffer: inout ByteBuffer) {
        if shrinks(plain) { buffer.writeImmutableBuffer(compress(plain)) } else { store(plain, into: &buffer) }
    }

    /// Writes blocks without compression (RFC 1951, 3.2.4). zlib would copy the bytes once more for this.
    static func store(_ plain: ByteBuffer, into buffer: inout ByteBuffer) {
        var rest = plain
        buffer.reserveCapacity(
            minimumWritableBytes: plain.readableBytes + 5 * (plain.readableBytes / storedBlockLimit + 1))
        while rest.readableBytes > 0, let block = rest.readSlice(length: min(rest.readableBytes, storedBlockLimit)) {
            let (isLast, length) = (rest.readableBytes == 0, UInt16(block.readableBytes))
            buffer.writeMultipleIntegers(isLast ? 1 : 0 as UInt8, length, ~length, endianness: .little)
            buffer.writeImmutableBuffer(block)
        }
    }

    /// Returns whether compression saves an eighth of a sample from the middle.
    private static func shrinks(_ plain: ByteBuffer) -> Bool {
        let middle = plain.readerIndex + plain.readableBytes / 2
        guard plain.readableBytes >= 4 * sampleByteCount,
            let sample = plain.getSlice(at: middle, length: sampleByteCount)
        else { return true }
        return hasRepetitions(sample) && compress(sample).readableBytes <= sampleByteCount / 8 * 7
    }

    /// Returns whether more than a tenth of the pairs of adjacent bytes in a sample have occurred before. In random
    /// bytes, 3 % have. Both matches and an uneven distribution raise that, and this is far cheaper than zlib.
    private static func hasRepetitions(_ sample: ByteBuffer) -> Bool {
        var seen = [UInt64](repeating: 0, count: 1 << 10)
        sample.withUnsafeReadableBytes { bytes in
            for offset in 0..<bytes.count - 1 {
                let pair = Int(bytes.loadUnaligned(fromByteOffset: offset, as: UInt16.self))
                seen[pair >> 6] |= 1 &<< UInt64(pair & 63)
            }
        }
        return seen.reduce(0) { $0 + $1.nonzeroBitCount } < sample.readableBytes / 10 * 9
    }

    private static func compress(_ plain: ByteBuffer) -> ByteBuffer {
        var stream = z_stream()
        // Fails only if memory is exhausted, in which case Swift's own allocations also end the process.
        precondition(toystore_deflate_init_raw(&stream, level) == Z_OK, "zlib cannot allocate memory")
        defer { deflateEnd(&stream) }
        let bound = Int(deflateBound(&stream, UInt(plain.readableBytes)))
        var compressed = ByteBuffer()
        plain.withUnsafeReadableBytes { input in
            _ = compressed.writeWithUnsafeMutableBytes(minimumWritableBytes: bound) { output in
                point(&stream, at: input, output)
                let status = deflate(&stream, Z_FINISH)
                precondition(status == Z_STREAM_END, "zlib's own bound of \(bound) bytes was too small")
                return output.count - Int(stream.avail_out)
            }
        }
        return compressed
    }

    /// Returns the decompressed bytes, or `nil` if `compressed` is not one complete stream of exactly
    /// `byteCount` bytes.
    package static func decompress(_ compressed: ByteBuffer, byteCount: Int) -> ByteBuffer? {
        var stream = z_stream()
        guard compressed.readableBytes > 0, toystore_inflate_init_raw(&stream) == Z_OK else { return nil }
        defer { inflateEnd(&stream) }
        var plain = ByteBuffer()
        // One extra byte detects a longer stream, and gives zlib a valid output buffer for an empty one.
        let room = byteCount + 1
        let isWhole = compressed.withUnsafeReadableBytes { input in
            var status = Z_OK
            let written = plain.writeWithUnsafeMutableBytes(minimumWritableBytes: room) { output in
                point(&stream, at: input, UnsafeMutableRawBufferPointer(rebasing: output[..<room]))
                status = inflate(&stream, Z_FINISH)
                return room - Int(stream.avail_out)
            }
            return status == Z_STREAM_END && written == byteCount && stream.avail_in == 0
        }
        return isWhole ? plain : nil
    }

    private static func point(
        _ stream: inout z_stream, at input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer
    ) {
        stream.next_in = UnsafeMutablePointer(mutating: input.bindMemory(to: UInt8.self).baseAddress)
        stream.avail_in = UInt32(input.count)
        stream.next_out = output.bindMemory(to: UInt8.self).baseAddress
        stream.avail_out = UInt32(clamping: output.count)
    }
}
