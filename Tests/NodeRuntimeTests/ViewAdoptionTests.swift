import Logging
import NIOPosix
import NodeControl
import RPC
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import NodeRuntime

@Suite("A node with a shard that is slow", .serialized, .timeLimit(.minutes(1)))
struct ViewAdoptionTests {
    private let peer = NodeID(high: 9, low: 9)

    private func connect(to node: NodeServer) async throws -> RPCClientConnection {
        try await RPCClientConnection.connect(
            to: node.endpoint,
            with: PeerDialer(as: Hello(role: .peer, nodeID: peer, clusterName: "toystore", features: .localQuorums)),
            on: MultiThreadedEventLoopGroup.singleton.next())
    }

    private func ask(_ request: ControlRequest, over connection: RPCClientConnection) async throws -> ByteBuffer {
        var payload = ByteBuffer()
        request.encode(into: &payload)
        return try await connection.call(request.kind, payload: payload, timeout: .seconds(20)).payload
    }

    private func exchange(
        _ exchange: MembershipExchange, over connection: RPCClientConnection
    ) async throws -> MembershipExchange {
        var payload = try await ask(.exchange(exchange), over: connection)
        return try MembershipExchange(decoding: &payload)
    }

    @Test("It confirms handoffs under a new view only after all of its shards have that view")
    func slowShard() async throws {
        let cluster = try await LocalCluster(1) { $0.eventLoops = 2 }
        let node = cluster.nodes[0]
        // The connections belong to different event loops. The one that answers is not at the slow one.
        let connections = [try await connect(to: node), try await connect(to: node)]
        let release = await block(Array(node.group.makeIterator()).suffix(1))
        let (answered, report) = AsyncStream.makeStream(of: (Int, MembershipExchange).self)
        let question = MembershipExchange(configuration: .standard, membership: Membership())
        let asking = connections.indices.map { index in
            Task { report.yield((index, try await exchange(question, over: connections[index]))) }
        }
        guard case (let index, var known)? = await answered.first(where: { _ in true }) else { return }
        let connection = connections[index]

        known.membership.merge(
            Member(
                id: peer, name: "peer", host: "127.0.0.1", port: 1, state: .up,
                holdings: .all(of: known.configuration.partitions)))
        var current = known
        repeat {
            current = try await exchange(known, over: connection)
        } while current.membership[peer] == nil && !Task.isCancelled
        let offer = HandoffRequest.offer(
            OfferRequest(partition: PartitionID(index: 0), entries: [], epoch: current.membership.epoch))
        func answer() async throws -> HandoffResponse {
            var payload = try await ask(.handoff(offer), over: connection)
            return try HandoffResponse(decoding: &payload)
        }
        for _ in 0..<3 {
            guard case .differentView = try await answer() else {
                Issue.record("one shard still has the old view")
                break
            }
        }
        release()
        while try await answer() != .wanted([]), !Task.isCancelled {}
        for task in asking { _ = await task.result }
        for connection in connections { await connection.close() }
        await cluster.stop()
    }
}
