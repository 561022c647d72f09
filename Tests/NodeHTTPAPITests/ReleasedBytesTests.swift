import ConnectionAdmission
import NIOCore
import NIOEmbedded
import StateMachines
import Testing

@testable import HTTPServing
@testable import NodeHTTPAPI

/// Holds back all output, like the socket of a client that does not read.
private final class UnreadSocket: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    func flush(context: ChannelHandlerContext) {
        (context.channel as? EmbeddedChannel)?.isWritable = false
    }
}

@Suite("Bytes that a connection no longer holds")
struct ReleasedBytesTests {
    @Test("A body that is rejected does not count any more")
    func rejectedBody() throws {
        let connection = try EmbeddedConnection { $0.bodyByteLimit = 10 }
        let chunk = "6\r\nabcdef\r\n"
        try connection.send("PUT /v1/kv/key HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n" + chunk)
        #expect(try connection.statuses() == [])
        #expect(!connection.api.server.bodies.take(5))
        try connection.send(chunk)
        #expect(try connection.statuses() == [503])
        #expect(connection.api.server.bodies.take(10))
    }

    @Test func `a body grows in place, and is not copied for each piece`() throws {
        let connection = try EmbeddedConnection()
        func address() -> Int? {
            guard connection.state.phase == .receiving else { return nil }
            return connection.state.body.bytes.withUnsafeReadableBytes { Int(bitPattern: $0.baseAddress) }
        }
        try connection.send("PUT /v1/kv/key HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n")
        let first = try #require(address())
        for _ in 0..<3 {
            try connection.send("piece")
            #expect(address() == first)
        }
    }

    @Test("A response that its client has not read does not count any more once the connection is closed")
    func unreadResponse() throws {
        let connection = try EmbeddedConnection()
        try connection.send("PUT /v1/kv/key HTTP/1.1\r\nHost: localhost\r\nContent-Length: 20000\r\n\r\n")
        try connection.send(String(repeating: "v", count: 20_000))
        #expect(try connection.statuses() == [204])
        try connection.channel.pipeline.syncOperations.addHandler(UnreadSocket(), position: .first)
        try connection.send("GET /v1/kv/key HTTP/1.1\r\nHost: localhost\r\n\r\n")
        #expect(connection.api.answers.byteCount > 20_000)
        try connection.channel.close().wait()
        #expect(connection.api.answers.byteCount == 0)
    }
}
