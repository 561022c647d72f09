import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

@Suite struct DropBarrierTests {
    /// The record of a drop is kept while another segment may have an older record of its key.
    @Test func `a drop that compaction has moved is kept as long as the segment in which it was written`() throws {
        let disk = VirtualFileSystem()
        try disk.createDirectory("node")
        let segments = try [2, 4, 5].map { number in
            SegmentState(number: number, nonce: 0, file: try disk.createFile("node/\(number)"), end: 64)
        }
        let catalog = Catalog(segments: segments)
        // The oldest segment with a record of the key, the one in which the drop was written, and the one that has it.
        #expect(catalog.barrier(oldest: 1, written: 4, own: 5) == 2)
        #expect(catalog.barrier(oldest: 3, written: 4, own: 5) == 4)
        #expect(catalog.barrier(oldest: 3, written: 3, own: 5) == nil)
        #expect(catalog.barrier(oldest: 4, written: 4, own: 4) == nil)
        #expect(catalog.barrier(oldest: 2, written: 4, own: 2) == 4)
    }

    @Test func `a record that is known to be new still replaces the drop of its key`() throws {
        let log = try SmallLog()
        try log.set(0..<100, to: 1)
        try log.set([0], to: nil)
        #expect(log.engine.catalog.withLock { $0[.objects].dropCount } == 1)
        var batch = WriteBatch()
        batch.put(.objects, token: 0, key: ModelKey(space: .objects, number: 0).bytes, value: ByteBuffer(), hash: 1)
        batch.operations[0].isNew = true
        try log.engine.append(batch, durability: .sync)
        #expect(log.engine.catalog.withLock { $0[.objects].dropCount } == 0)
    }
}
