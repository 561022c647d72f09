import Causality
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

/// Operations on an object store that meet others for the same key or partition.
@Suite struct SharedBatchTests {
    @Test func `a partition that was marked again stays dirty when the earlier mark is cleared`() throws {
        let store = try DamagedStoreTests.store(on: VirtualFileSystem()).store
        let partition = PartitionID(index: 3)
        let marks = (0..<2).map { _ in store.markDirty(partition, for: NodeID(high: 5, low: 6)) }
        for (mark, left) in [(marks[0], [marks[1]]), (marks[1], [])] {
            #expect(store.prepare(.clearDirty(mark), wall: 1) == .accepted)
            try store.commit()
            #expect(store.dirtyPartitions == left)
        }
    }

    @Test func `a stray that was written in the same batch is not dropped`() throws {
        let store = try DamagedStoreTests.store(on: VirtualFileSystem()).store
        try DamagedStoreTests.write("old", at: 7, to: store)
        let entry = try #require(store.reader.entries(of: 7).first)
        let write = DamagedStoreTests.operation(.value(ByteBuffer(string: "new"), contentType: ""), at: 7)
        _ = store.prepare(.write(write), wall: 1)
        _ = store.prepare(.dropIfUnchanged(token: 7, hash: entry.hash), wall: 1)
        try store.commit()
        let object = try #require(try store.reader.read(token: 7, key: DamagedStoreTests.key(7)))
        #expect(object.siblings.map(\.content) == [write.content])
    }
}
