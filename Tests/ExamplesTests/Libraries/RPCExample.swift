import NIOCore
import NIOPosix
import RPC
import Testing

@Suite("The example of RPC", .timeLimit(.minutes(1)))
struct RPCExample {
    private final class Echo: RPCConnectionDelegate {
        func connection(_ connection: RPCConnection, received frame: Frame) {
            _ = connection.send(kind: frame.kind, flags: .reply, requestID: frame.requestID, payload: frame.payload)
        }

        func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
    }

    @Test("A call gets the reply of the listener's delegate")
    func call() async throws {
        let (group, bytes) = (MultiThreadedEventLoopGroup.singleton, ByteBuffer(string: "milk"))
        // example: rpc
        let node = try Hello(role: .peer, nodeID: NodeID(high: 0, low: 1), clusterName: "shop")
        let listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0),
            acceptor: RPCAcceptor(hello: node) { _ in Echo() }, group: group)
        let dialer = PeerDialer(as: try Hello(role: .client, clusterName: "shop"))
        let client = try await RPCClientConnection.connect(to: listener.endpoint, with: dialer, on: group.next())
        let reply = try await client.call(FrameKind(rawValue: 16), payload: bytes, timeout: .seconds(10))
        // end
        #expect(reply.payload == bytes)
        await client.close()
        await listener.close()
    }
}
