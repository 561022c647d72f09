import ClusterMessages
import ConnectionAdmission
import NIOCore
import NodeRuntime
import RPCFraming
import Synchronization
import Testing

/// The bytes that have passed the taps of each listener.
private final class Tapped: Sendable {
    let bytes = Mutex<[ListenFailure.Listener: (inbound: ByteBuffer, outbound: ByteBuffer)]>([:])

    func text(at listener: ListenFailure.Listener) -> (inbound: String, outbound: String) {
        let (inbound, outbound) = bytes.withLock { $0[listener] } ?? (ByteBuffer(), ByteBuffer())
        return (String(buffer: inbound), String(buffer: outbound))
    }
}

/// Stands where TLS would. Unwrapping traps unless the channel carries plain bytes here.
private final class Tap: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let listener: ListenFailure.Listener
    private let tapped: Tapped

    init(of listener: ListenFailure.Listener, into tapped: Tapped) {
        self.listener = listener
        self.tapped = tapped
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        tapped.bytes.withLock { _ = $0[listener, default: (.init(), .init())].inbound.writeImmutableBuffer(bytes) }
        context.fireChannelRead(data)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes = unwrapOutboundIn(data)
        tapped.bytes.withLock { _ = $0[listener, default: (.init(), .init())].outbound.writeImmutableBuffer(bytes) }
        context.write(data, promise: promise)
    }
}

@Suite(.timeLimit(.minutes(2))) struct ChannelPreparationTests {
    @Test func `one preparation puts a handler in front of RPC, HTTP and Redis`() async throws {
        let tapped = Tapped()
        try await ServedNode.run { configuration in
            configuration.prepareChannel = { try $0.pipeline.syncOperations.addHandler(Tap(of: $1, into: tapped)) }
        } _: { node in
            let reply = try await node.redis("SET greeting hello")
            #expect(tapped.text(at: .redis) == ("SET greeting hello\r\nQUIT\r\n", reply))

            let response = try await node.http("GET /v1/kv/greeting")
            #expect(response.hasSuffix("hello") && tapped.text(at: .http).outbound == response)
            #expect(tapped.text(at: .http).inbound.hasPrefix("GET /v1/kv/greeting HTTP/1.1\r\n"))

            let frame = try await node.rpc(.query, ClusterRequest.locate(key: ByteBuffer(string: "greeting")).encode)
            let rpc = tapped.text(at: .rpc)
            // The name of the cluster is in the handshake.
            #expect(rpc.inbound.contains("toystore") && rpc.inbound.contains("greeting"))
            #expect(frame.payload.readableBytes > 0 && rpc.outbound.contains(String(buffer: frame.payload)))
        }
    }
}
