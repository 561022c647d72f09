import ConnectionAdmission
import Coordinator
import NIOCore
import NIOEmbedded
import NodeControl
import NodeGate
import NodeMetrics
import RequestTracing

@testable import NodeRedisAPI

/// A client's connection to a fake node, over an embedded channel. In replies, `|` stands for a line break.
final class TestConnection {
    let node: FakeNode
    let api: RedisAPI
    let channel = EmbeddedChannel()

    init(
        to node: FakeNode = FakeNode(), configuration: RedisAPIConfiguration = RedisAPIConfiguration(),
        budget: ConnectionBudget = ConnectionBudget(limit: 8), tracer: RequestTracer? = nil,
        observer: RedisObserver? = nil, reception: (any Reception)? = nil,
        policy: Gate.Policy? = nil, groups: (any GroupService)? = nil, metrics: MetricsRecorder? = nil,
        otherThread: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void = { $0() }
    ) throws {
        self.node = node
        var configuration = configuration
        // An embedded event loop belongs to one thread.
        configuration.performWithoutKey = otherThread
        let gate = Gate(
            before: node, policy: policy, reception: reception,
            writeTerms: { WriteTerms(owners: 3, timeout: 1) }, groups: groups, metrics: metrics)
        api = RedisAPI(
            service: GatedService(gate), configuration: configuration, connections: budget,
            wallClock: { node.wall }, tracer: tracer,
            observer: observer)
        try api.serve(channel)
        channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
    }

    deinit {
        _ = try? channel.finish(acceptAlreadyClosed: true)
    }

    /// Sends inline commands at once, and returns the replies that are ready.
    @discardableResult
    func send(_ commands: String...) -> String {
        send(text: commands.map { $0 + "\r\n" }.joined())
    }

    @discardableResult
    func send(text: String) -> String {
        channel.pipeline.fireChannelRead(ByteBuffer(string: text))
        channel.pipeline.fireChannelReadComplete()
        return replies()
    }

    /// Lets the node answer a request that it holds, and returns the replies that are ready then.
    @discardableResult
    func release(at index: Int = 0) -> String {
        node.release(at: index)
        return replies()
    }

    func replies() -> String {
        channel.embeddedEventLoop.run()
        var text = ""
        while let bytes = try? channel.readOutbound(as: ByteBuffer.self) {
            text += String(buffer: bytes)
        }
        return String(text.map { $0 == "\r\n" ? "|" : $0 })
    }

    func wait(_ time: TimeAmount) {
        channel.embeddedEventLoop.advanceTime(by: time)
    }
}
