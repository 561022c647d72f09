import Causality
import NodeControl
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

/// A node starts although its disk is full.
@Suite struct FullDiskStartTests {
    private func fill(_ disk: VirtualFileSystem) {
        disk.setFaults { [.create, .write, .preallocate].contains($0.operation) ? .full : nil }
    }

    @Test func `a store opens on a full disk, and accepts writes once there is space`() throws {
        let disk = VirtualFileSystem()
        var (store, engine) = try DamagedStoreTests.store(on: disk)
        guard case .written(_, let first) = try DamagedStoreTests.write("1", at: 7, to: store) else {
            Issue.record("no write")
            return
        }
        disk.endProcess()
        fill(disk)
        (store, engine) = try DamagedStoreTests.store(on: disk)
        #expect(try store.reader.read(token: 7, key: DamagedStoreTests.key(7))?.siblings.count == 1)
        #expect(try DamagedStoreTests.write("2", at: 7, to: store) == .refused(.busy))

        // The next start must not reuse the epochs of the first, although this one could not reserve any.
        disk.setFaults(nil)
        try engine.close()
        (store, engine) = try DamagedStoreTests.store(on: disk)
        #expect(!engine.recovery.wasClean)
        guard case .written(_, let next) = try DamagedStoreTests.write("2", at: 7, to: store) else {
            Issue.record("no write")
            return
        }
        #expect(next.actor.epoch > first.actor.epoch)
    }

    @Test func `a node keeps its last record on a full disk, and does not start if its address has changed`() throws {
        let disk = VirtualFileSystem()
        let ring = try #require(RingConfiguration(partitions: 32, replicas: 3))
        let record = Member(
            id: NodeID(high: 1, low: 2), name: "a", host: "127.0.0.1", port: 1, state: .up, holdings: .all(of: 32))
        let home = try NodeHome.create(record, cluster: "full", ring: ring, in: "data", on: disk)
        fill(disk)
        #expect(try NodeHome.open(in: "data", on: disk, bootID: 9)?.membership == home.membership)
        #expect(throws: StorageFailure.full) { try NodeHome.open(in: "data", on: disk, bootID: 9) { $0.port = 2 } }
        disk.setFaults(nil)
        #expect(try NodeHome.open(in: "data", on: disk, bootID: 9)?.membership != home.membership)
    }
}
