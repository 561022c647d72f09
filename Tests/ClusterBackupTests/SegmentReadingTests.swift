import StateMachines
import Storage
import Synchronization
import Testing

@testable import ClusterBackup

@Suite struct SegmentReadingTests {
    /// A file of zeros that knows which of its chunks are in the page cache.
    private final class CachedFile: StorageFile {
        let state = Mutex((cached: Set(0..<4), readsFromCache: 0))

        func read(_ byteCount: Int, at offset: Int) -> ByteBuffer {
            state.withLock { state in
                if !state.cached.insert(offset / BackupRequest.chunkByteCount).inserted { state.readsFromCache += 1 }
            }
            return ByteBuffer(repeating: 0, count: byteCount)
        }

        func evict(_ byteCount: Int, at offset: Int) {
            let chunks = offset / BackupRequest.chunkByteCount..<(offset + byteCount) / BackupRequest.chunkByteCount
            state.withLock { $0.cached.subtract(chunks) }
        }

        func readIfCached(_ byteCount: Int, at offset: Int) -> ByteBuffer? { nil }
        func byteCount() -> Int { 4 * BackupRequest.chunkByteCount }
        func preallocate(_ byteCount: Int) {}
        func write(_ pieces: [ByteBuffer], at offset: Int) {}
        func dataSync() {}
    }

    @Test func `a file is read from the disk, and does not stay in the page cache`() throws {
        let file = CachedFile()
        var description = ByteBuffer(repeating: 0, count: 20)
        description.writeVarint(UInt64(file.byteCount()))
        var reading = SegmentReading(file, of: try SealedSegment(decoding: &description))
        try reading.read(upTo: file.byteCount() / 2)
        #expect(file.state.withLock { $0.cached } == [2, 3])
        try reading.read(upTo: file.byteCount())
        #expect(file.state.withLock { $0.cached.isEmpty && $0.readsFromCache == 0 })
    }
}
