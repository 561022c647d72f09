import Causality
import Coordinator
import Logging
import NIOPosix
import RPC
import RPCFraming
import StateMachines
import Testing

@testable import NodeRuntime

@Suite("Writes that return the object", .serialized, .timeLimit(.minutes(1)))
struct ExpiredSiblingTests {
    @Test("A client gets no siblings that have expired by the node's time")
    func expiredSibling() async throws {
        let cluster = try await LocalCluster(1)
        let node = cluster.nodes[0]
        let client = try await RPCClientConnection.connect(
            to: node.endpoint, with: PeerDialer(as: Hello(role: .client, clusterName: "toystore")),
            on: MultiThreadedEventLoopGroup.singleton.next())
        let key = ByteBuffer(string: "key")
        let brief = PutRequest(
            key: key, content: .value(ByteBuffer(string: "brief"), contentType: ""), expiry: .after(milliseconds: 1))
        guard case .written = await node.serve(.put(brief)) else {
            Issue.record("the put failed")
            return
        }
        let written = node.clusterTime()
        while !Task.isCancelled, node.clusterTime() <= written + 1 { await Task.yield() }
        let lasting = Sibling.Content.value(ByteBuffer(string: "lasting"), contentType: "")
        var payload = ByteBuffer()
        KeyRequest.put(PutRequest(key: key, content: lasting, seeing: .seen(CausalContext()), returnsObject: true))
            .encode(into: &payload)
        payload = try await client.call(.request, payload: payload, timeout: .seconds(10)).payload
        guard case .written(_, let object?) = try KeyResponse(decoding: &payload) else {
            Issue.record("no object")
            return
        }
        #expect(object.siblings.count == 2)
        #expect(object.siblings.map(\.content).filter { $0 != .tombstone } == [lasting])
        await client.close()
        await cluster.stop()
    }
}
