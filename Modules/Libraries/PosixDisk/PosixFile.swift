import CPlatformCalls
import StateMachines
import Storage

/// An open file.
final class PosixFile: StorageFile {
    private let descriptor: Int32
    private let path: String

    init(_ descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
        // Nothing uses the time of the last access, and checking it is an eighth of the cost of a cached read.
        toystore_keep_access_time(descriptor)
    }

    deinit {
        toystore_close(descriptor)
    }

    func byteCount() throws(StorageFailure) -> Int {
        var status = toystore_status()
        try PosixFileSystem.check(toystore_examine(descriptor, nil, &status), "determine the size of", path)
        return Int(status.byte_count)
    }

    func preallocate(_ byteCount: Int) throws(StorageFailure) {
        var offset = try self.byteCount()
        // Zeros are written, because `fallocate` leaves unwritten extents, and the first write to such an
        // extent changes metadata. Linux caches a large write in large folios, and each later sync walks a whole one.
        let zeros = ByteBuffer(repeating: 0, count: min(64 << 10, max(0, byteCount - offset)))
        while offset < byteCount {
            let count = min(zeros.readableBytes, byteCount - offset)
            guard let piece = zeros.getSlice(at: zeros.readerIndex, length: count) else { return }
            try write([piece], at: offset)
            offset += count
        }
    }

    func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) {
        var offset = offset
        if pieces.count == 1, let piece = pieces.first {
            try write(piece, at: offset)
            return
        }
        var first = 0
        while first < pieces.count {
            let group = pieces[first..<min(pieces.count, first + Self.vectorLimit)]
            offset = try write(group, at: offset)
            first = group.endIndex
        }
    }

    func read(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer {
        var buffer = ByteBuffer(capacity: byteCount)
        while buffer.readableBytes < byteCount {
            let missing = byteCount - buffer.readableBytes
            let place = Int64(offset + buffer.readableBytes)
            var result = 0
            buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: missing) { bytes in
                result = toystore_read_at(descriptor, bytes.baseAddress, missing, place)
                return max(0, result)
            }
            if try PosixFileSystem.check(result, "read", path) == 0 { break }
        }
        return buffer
    }

    func readIfCached(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer? {
        var buffer = ByteBuffer(capacity: byteCount)
        var result = 0
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: byteCount) { bytes in
            result = toystore_read_cached(descriptor, bytes.baseAddress, byteCount, Int64(offset))
            return max(0, result)
        }
        if result == byteCount { return buffer }
        if result != -Int(EAGAIN) { try PosixFileSystem.check(result, "read", path) }
        // Only a part is cached, or nothing, or the file system cannot tell: the caller reads again where it may block.
        return nil
    }

    func prefetch(_ byteCount: Int, at offset: Int) {
        toystore_load_into_cache(descriptor, Int64(offset), Int64(byteCount))
    }

    func evict(_ byteCount: Int, at offset: Int) {
        toystore_evict_from_cache(descriptor, Int64(offset), Int64(byteCount))
    }

    func dataSync() throws(StorageFailure) {
        // Never retried, whatever the reason: see LogEngine.
        try PosixFileSystem.check(toystore_sync_data(descriptor), "sync", path)
    }

    /// The most pieces in one call (IOV_MAX).
    private static let vectorLimit = 1024

    private func write(_ piece: ByteBuffer, at offset: Int) throws(StorageFailure) {
        var written = 0
        while written < piece.readableBytes {
            let result = piece.withUnsafeReadableBytes { bytes in
                toystore_write_at(
                    descriptor, bytes.baseAddress?.advanced(by: written), bytes.count - written,
                    Int64(offset + written))
            }
            written += try PosixFileSystem.check(result, "write", path)
        }
    }

    /// Writes a group of pieces with one call, and what that left over piece by piece. Returns the offset
    /// at which the group ends.
    private func write(_ group: ArraySlice<ByteBuffer>, at offset: Int) throws(StorageFailure) -> Int {
        var vectors: [iovec] = []
        var owners: [Unmanaged<AnyObject>] = []
        vectors.reserveCapacity(group.count)
        owners.reserveCapacity(group.count)
        for piece in group {
            piece.withUnsafeReadableBytesWithStorageManagement { bytes, owner in
                // Retained, so that the bytes stay in memory until the call returns.
                owners.append(owner.retain())
                vectors.append(
                    iovec(iov_base: UnsafeMutableRawPointer(mutating: bytes.baseAddress), iov_len: bytes.count))
            }
        }
        let result = toystore_write_pieces(descriptor, vectors, Int32(vectors.count), Int64(offset))
        for owner in owners {
            owner.release()
        }
        var written = try PosixFileSystem.check(result, "write", path)
        var place = offset
        for piece in group {
            let skipped = min(written, piece.readableBytes)
            written -= skipped
            if skipped < piece.readableBytes,
                let rest = piece.getSlice(at: piece.readerIndex + skipped, length: piece.readableBytes - skipped)
            {
                try write(rest, at: place + skipped)
            }
            place += piece.readableBytes
        }
        return place
    }
}
