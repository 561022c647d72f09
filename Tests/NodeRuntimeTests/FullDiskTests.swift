import Causality
import Coordinator
import NodeControl
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import NodeRuntime

@Suite("A node whose disk is full", .serialized, .timeLimit(.minutes(1)))
struct FullDiskTests {
    @Test("It rejects writes, reports why, serves reads, and accepts writes again once there is space")
    func fullDisk() async throws {
        let disk = VirtualFileSystem()
        let cluster = try await LocalCluster(1) { configuration in
            configuration.fileSystem = disk
            // A small reserve leads to small segments, because a virtual disk is slow. For the same reason, the timeout
            // is long.
            configuration.diskReserve = 512 << 10
            configuration.timeout = .seconds(60)
        }
        let node = cluster.nodes[0]
        guard case .written = await node.put("key", "value") else {
            Issue.record("the put failed")
            return
        }
        disk.setFaults { call in
            call.path.contains("segment") && [.write, .create, .preallocate].contains(call.operation) ? .full : nil
        }
        for key in ["key", "another"] {
            guard case .failed(let failure) = await node.put(key, "more") else {
                Issue.record("a write to a full disk succeeded")
                return
            }
            switch failure {
            case .storage, .unavailable: break
            default: Issue.record("\(failure)")
            }
        }
        guard case .ready(hasQuorum: true, writeFailure: let reason?) = await readiness(of: node) else {
            Issue.record("the node is not ready to serve reads, or does not report that it rejects writes")
            return
        }
        #expect(reason.contains("full") && reason.contains("free space"))
        #expect(await node.get("key") == ["value"])

        disk.setFaults(nil)
        // The store checks the disk when it gets a write. So it may reject this one because of the previous state.
        switch await node.put("key", "more") {
        case .written, .failed(.storage(_, outcome: .notApplied)): break
        case let other: Issue.record("\(other)")
        }
        guard case .written = await node.put("key", "more") else {
            Issue.record("the put failed")
            return
        }
        #expect(await readiness(of: node) == .ready(hasQuorum: true))
        #expect(await node.get("key") == ["more"])
        await cluster.stop()
    }

    @Test("Deletes free the space of a full node, which then accepts values again")
    func emptied() async throws {
        let disk = VirtualFileSystem(capacity: 3 << 20)
        let cluster = try await LocalCluster(1) { configuration in
            configuration.fileSystem = disk
            configuration.diskReserve = 512 << 10
            configuration.timeout = .seconds(60)
        }
        let node = cluster.nodes[0]
        let value = String(repeating: "v", count: 32 << 10)
        var stored = 0
        while case .written = await node.put("key\(stored)", value) { stored += 1 }
        #expect(stored > 40)
        // The client is told that nothing was written.
        let failure = RequestFailure.storage(StorageFailure.full.description, outcome: .notApplied)
        #expect(await node.put("another", value) == .failed(failure))
        #expect(await node.get("another") == nil)
        guard case .ready(hasQuorum: true, writeFailure: let reason?) = await readiness(of: node) else {
            Issue.record("the node is not ready to serve deletes, or does not report that it rejects writes")
            return
        }
        #expect(reason.contains("delete keys"))

        for number in 0..<stored {
            let delete = PutRequest(key: ByteBuffer(string: "key\(number)"), content: .tombstone)
            guard case .written = await node.serve(.put(delete)) else {
                Issue.record("delete \(number) of \(stored) was rejected")
                return
            }
        }
        // Compaction runs between the writes, so each attempt finds more space.
        var again = 0
        for _ in 0..<1000 where again < stored / 2 {
            if case .written = await node.put("again\(again)", value) { again += 1 }
        }
        #expect(again == stored / 2)
        #expect(await readiness(of: node) == .ready(hasQuorum: true))
        await cluster.stop()
    }

    private func readiness(of node: NodeServer) async -> Readiness {
        await withCheckedContinuation { done in node.service.readiness { done.resume(returning: $0) } }
    }
}
