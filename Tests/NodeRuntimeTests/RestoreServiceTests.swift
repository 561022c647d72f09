import Backup
import Causality
import NodeCore
import ReplicaHandoff
import StateMachines
import Storage
import Synchronization
import Testing

@testable import NodeRuntime

@Suite(.timeLimit(.minutes(1))) struct RestoreServiceTests {
    private func entry(_ key: String, _ value: String) -> TransferEntry {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: value), contentType: ""), timestamp: HybridTimestamp(milliseconds: 1),
            seeing: .everythingHere, as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
        return TransferEntry(key: ByteBuffer(string: key), object: object)
    }

    @Test func `a node stores only the entries of a restore that are within its limits`() async throws {
        let cluster = try await LocalCluster(1) { $0.valueByteLimit = 4 }
        let node = cluster.nodes[0]
        let service = node.server
        let own = service.control.publishedView.withLock { $0.own }
        let entries = [entry("large", "12345"), entry("small", "1234")]
        for operation in [.merge(entries, readUnder: nil), .quarantine(entries)] as [BackupRequest.Operation] {
            let response: BackupResponse = await withCheckedContinuation { done in
                service.backups.serve(BackupRequest(operation, to: own)) { done.resume(returning: $0) }
            }
            #expect(response == .overLimit([0]))
        }
        #expect(await node.get("large") == nil)
        #expect(await node.get("small") == ["1234"])
        #expect(service.control.storage.reader.quarantinedCount == 1)
        await cluster.stop()
    }
}
