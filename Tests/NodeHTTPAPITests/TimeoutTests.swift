import ConnectionAdmission
import NIOCore
import NIOEmbedded
import StateMachines
import Testing

@testable import HTTPServing
@testable import NodeHTTPAPI

/// Holds back output, like the socket of a client that does not read.
final class Dam: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer
    private var isOpen = false

    func flush(context: ChannelHandlerContext) {
        if isOpen {
            context.flush()
        } else {
            (context.channel as? EmbeddedChannel)?.isWritable = false
        }
    }

    func open(_ channel: EmbeddedChannel) {
        isOpen = true
        channel.flush()
        channel.isWritable = true
        channel.pipeline.fireChannelWritabilityChanged()
    }
}

@Suite("Slow clients")
struct TimeoutTests {
    private static let put = "PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n"

    private func connection(node: FakeNode = FakeNode()) throws -> EmbeddedConnection {
        try EmbeddedConnection(node: node) {
            $0.idleTimeout = .seconds(20)
            $0.requestTimeout = .seconds(10)
            $0.lingerTimeout = .seconds(15)
            $0.stallTimeout = .seconds(5)
            $0.pressedStallTimeout = .seconds(2)
            $0.answerByteLimit = 300_000
        }
    }

    @Test("There is no timeout while a request is being served")
    func serving() throws {
        let node = FakeNode()
        node.withState { $0.heldKeys = [ByteBuffer(string: "held")] }
        let connection = try connection(node: node)
        try connection.send("GET /v1/kv/held HTTP/1.1\r\nHost: localhost\r\n\r\n")
        connection.advance(3600)
        #expect(connection.isOpen)
        node.release()
        #expect(try connection.statuses() == [404])
        connection.advance(19)
        #expect(connection.isOpen)
        connection.advance(1)
        #expect(try connection.statuses() == [])
        #expect(!connection.isOpen)
    }

    /// Returns a batch of a get for the key `held`, which is followed by this number of blanks.
    private static func batch(padding: Int) -> String {
        let body = #"[{"op": "get", "key": "held"}]"# + String(repeating: " ", count: padding)
        return "POST /v1/kv:batch HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + "Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    @Test("Only a batch with a large body has a deadline, which frees its memory", arguments: [0, 64 << 10])
    func slowBatch(padding: Int) throws {
        let node = FakeNode()
        node.withState { $0.heldKeys = [ByteBuffer(string: "held")] }
        let connection = try connection(node: node)
        // The deadline is not at a tick of the connection's timer.
        connection.advance(3)
        try connection.send(Self.batch(padding: padding))
        connection.advance(19)
        #expect(connection.isOpen)
        connection.advance(1)
        #expect(connection.isOpen == (padding == 0))
        #expect(connection.api.server.bodies.take(connection.api.configuration.bodyByteLimit) == (padding > 0))
        _ = try connection.channel.finish(acceptAlreadyClosed: true)
    }

    @Test("A client cannot extend the deadline of its batch by catching up with the responses")
    func slowBatchReader() throws {
        let node = FakeNode()
        node.withState { $0.heldKeys = [ByteBuffer(string: "held")] }
        let connection = try connection(node: node)
        let dam = Dam()
        try connection.channel.pipeline.syncOperations.addHandler(dam, position: .first)
        try connection.send("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n" + Self.batch(padding: 64 << 10))
        connection.advance(3)
        dam.open(connection.channel)
        connection.advance(16)
        #expect(connection.isOpen)
        connection.advance(1)
        #expect(!connection.isOpen)
    }

    @Test("A body that arrives slowly is cut off at the request timeout, and never becomes a value")
    func dribble() throws {
        let connection = try connection()
        try connection.send(Self.put)
        for _ in 0..<9 {
            connection.advance(1)
            try connection.send("x")
        }
        #expect(connection.isOpen)
        connection.advance(1)
        #expect(!connection.isOpen)
        #expect(connection.node.withState { $0.requests.isEmpty })
    }

    @Test("A head that arrives slowly is cut off at the idle timeout")
    func dribblingHead() throws {
        let connection = try connection()
        try connection.send("GET /")
        for _ in 0..<19 {
            connection.advance(1)
            try connection.send("x")
        }
        #expect(connection.isOpen)
        connection.advance(1)
        #expect(!connection.isOpen)
    }

    @Test("A client that was slow to read its response is idle like any other afterwards")
    func slowReader() throws {
        let connection = try connection()
        let dam = Dam()
        try connection.channel.pipeline.syncOperations.addHandler(dam, position: .first)
        connection.advance(9)
        try connection.send("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        // Meanwhile, the connection's timer fires.
        connection.advance(2)
        #expect(try connection.statuses() == [])
        dam.open(connection.channel)
        #expect(try connection.statuses() == [200])
        connection.advance(19)
        #expect(connection.isOpen)
        connection.advance(2)
        #expect(!connection.isOpen)
    }

    @Test("Each request has its own timeout")
    func next() throws {
        let connection = try connection()
        for _ in 0..<3 {
            try connection.send(Self.put)
            connection.advance(9)
            try connection.send(String(repeating: "x", count: 100))
            #expect(try connection.statuses() == [204])
        }
        try connection.send(Self.put)
        connection.advance(10)
        #expect(!connection.isOpen)
    }

    @Test("A request that is cut off in the middle writes nothing")
    func brokenOff() throws {
        let connection = try connection()
        try connection.send(Self.put + "some")
        connection.endInput()
        #expect(try connection.statuses() == [400])
        #expect(!connection.isOpen)
        #expect(connection.node.withState { $0.requests.isEmpty })
    }

    @Test("A half-close between requests ends the connection after the responses")
    func halfClose() throws {
        let node = FakeNode()
        node.withState { $0.heldKeys = [ByteBuffer(string: "held")] }
        let connection = try connection(node: node)
        try connection.send(
            "GET /v1/kv/held HTTP/1.1\r\nHost: localhost\r\n\r\nGET /healthz HTTP/1.1\r\nHost: a\r\n\r\n")
        connection.endInput()
        #expect(connection.isOpen)
        node.release()
        #expect(try connection.statuses() == [404, 200])
        #expect(!connection.isOpen)
    }
}
