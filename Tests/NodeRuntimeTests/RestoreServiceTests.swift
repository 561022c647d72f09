import Causality
import ClusterBackup
import Coordinator
import NodeControl
import NodeRequests
import ReplicaSync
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

    @Test func `a node stores the entries of a restore that are larger than its clients may write`() async throws {
        let cluster = try await LocalCluster(1) { $0.valueByteLimit = 4 }
        let node = cluster.nodes[0]
        let service = node.server
        let own = service.control.publishedView.withLock { $0.own }
        let entries = [entry("large", "12345"), entry("small", "1234")]
        for operation in [.merge(entries, readUnder: nil), .quarantine(entries)] as [BackupRequest.Operation] {
            let response: BackupResponse = await withCheckedContinuation { done in
                service.backups.serve(BackupRequest(operation, to: own)) { done.resume(returning: $0) }
            }
            #expect(response == .done)
        }
        #expect(await node.get("large") == ["12345"])
        #expect(await node.get("small") == ["1234"])
        #expect(service.control.storage.reader.quarantinedCount == 2)
        await cluster.stop()
    }

    @Test func `the latest of the quarantined values of a key is still the latest once they are restored`() async throws
    {
        // The later a value is, the lower is its dot.
        var object = Object()
        for number in 1...8 as ClosedRange<UInt64> {
            object.write(
                .value(ByteBuffer(string: "\(number)"), contentType: ""),
                timestamp: HybridTimestamp(milliseconds: number), seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 0, low: 9 - number), epoch: 1))
        }
        let cluster = try await LocalCluster(1) { $0.eventLoops = 2 }
        let (server, key) = (cluster.nodes[0].server, ByteBuffer(string: "cart"))
        let request = BackupRequest(
            .quarantine([TransferEntry(key: key, object: object)]), to: server.control.publishedView.withLock { $0.own }
        )
        await withCheckedContinuation { done in server.backups.serve(request) { _ in done.resume() } }
        await withCheckedContinuation { done in
            server.quarantine(QuarantineRequest(action: .restore)) { _ in done.resume() }
        }
        let response = await withCheckedContinuation { done in
            server.perform(.get(GetRequest(key: key)), via: .embedded) { done.resume(returning: $0) }
        }
        await cluster.stop()
        guard case .found(let restored) = response else {
            Issue.record("\(response)")
            return
        }
        let byAge = { (object: Object) in object.siblings.sorted { $0.timestamp < $1.timestamp }.map(\.content) }
        #expect(byAge(restored) == byAge(object))
    }

    @Test(arguments: [true, false])
    func `values beyond the limits of writes leave the quarantine, unless too few owners can take them`(hasQuorum: Bool)
        async throws
    {
        var object = Object()
        for (number, value) in [(1, "too large"), (2, "fits")] as [(UInt64, String)] {
            object.write(
                .value(ByteBuffer(string: value), contentType: ""), timestamp: HybridTimestamp(milliseconds: number),
                seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 0, low: number), epoch: 1))
        }
        let cluster = try await LocalCluster(hasQuorum ? 1 : 2) { $0.valueByteLimit = 4 }
        if !hasQuorum { await cluster.nodes[1].stop(grace: .milliseconds(50)) }
        let (server, entry) = (cluster.nodes[0].server, TransferEntry(key: ByteBuffer(string: "cart"), object: object))
        await withCheckedContinuation { done in
            server.control.storage.submit(.reaping(.quarantine([entry]))) { _ in done.resume() }
        }
        let page = await withCheckedContinuation { done in
            server.quarantine(QuarantineRequest(action: .restore)) { done.resume(returning: $0) }
        }
        #expect((page.failure == nil) == hasQuorum && page.quarantined == (hasQuorum ? 0 : 1))
        if hasQuorum { #expect(await cluster.nodes[0].get("cart")?.sorted() == ["fits", "too large"]) }
        await cluster.stop()
    }
}
