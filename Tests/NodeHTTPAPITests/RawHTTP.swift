import Logging
import NIOCore
import NIOPosix
import NodeControl
import NodeHTTPAPI
import RequestTracing
import StateMachines
import Testing

/// A response as it was received from the socket.
struct RawResponse {
    var status = 0
    var fields: [(name: String, value: String)] = []
    var body = ByteBuffer()
    /// Whether the connection has ended before the last chunk.
    var isBrokenOff = false

    subscript(_ name: String) -> String? {
        fields.first { $0.name.lowercased() == name.lowercased() }?.value
    }

    var text: String { String(buffer: body) }
}

/// A connection that sends any bytes, well-formed or not, and reads responses by their framing.
final class RawConnection {
    private var inbound: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator
    private let outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>
    private var received = ByteBuffer()
    let channel: any Channel

    init(
        _ inbound: NIOAsyncChannelInboundStream<ByteBuffer>, _ outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>,
        _ channel: any Channel
    ) {
        self.inbound = inbound.makeAsyncIterator()
        self.outbound = outbound
        self.channel = channel
    }

    func send(_ text: String) async throws {
        try await outbound.write(ByteBuffer(string: text))
    }

    func send(_ bytes: ByteBuffer) async throws {
        try await outbound.write(bytes)
    }

    /// Closes the sending side.
    func endOutput() {
        outbound.finish()
    }

    /// Waits for more input, and returns whether there is none.
    func isAtEnd() async -> Bool {
        while received.readableBytes == 0 {
            guard let more = try? await inbound.next() else { return true }
            received.writeImmutableBuffer(more)
        }
        return false
    }

    func response(toHead: Bool = false) async throws -> RawResponse {
        var response = RawResponse()
        let head = try await line().split(separator: " ", maxSplits: 2)
        response.status = try #require(Int(head.dropFirst().first ?? ""))
        while true {
            let line = try await line()
            if line.isEmpty { break }
            let parts = line.split(separator: ":", maxSplits: 1)
            let value = parts.dropFirst().first ?? ""
            response.fields.append((String(parts[0]), String(value.drop { $0 == " " })))
        }
        if response["Transfer-Encoding"] == "chunked" {
            #expect(response["Content-Length"] == nil)
            if !toHead { try await readChunks(into: &response) }
        } else if !toHead, response.status >= 200, response.status != 204, response.status != 304 {
            let length = try #require(response["Content-Length"].flatMap { Int($0) })
            try await need(length)
            let body = received.readSlice(length: length)
            response.body = try #require(body)
        }
        return response
    }

    /// Returns everything up to the end of the connection.
    func rest() async throws -> String {
        while let more = try await inbound.next() { received.writeImmutableBuffer(more) }
        return String(buffer: received)
    }

    private func readChunks(into response: inout RawResponse) async throws {
        while await !isAtEnd() {
            let size = try await line()
            let length = try #require(Int(size, radix: 16))
            try await need(length)
            response.body.writeImmutableBuffer(received.readSlice(length: length) ?? ByteBuffer())
            let end = try await line()
            #expect(end.isEmpty)
            if length == 0 { return }
        }
        response.isBrokenOff = true
    }

    private func line() async throws -> String {
        while true {
            let view = received.readableBytesView
            if let end = view.firstIndex(of: UInt8(ascii: "\n")) {
                let line = String(decoding: view[..<end].dropLast(), as: UTF8.self)
                received.moveReaderIndex(to: end + 1)
                return line
            }
            try await need(received.readableBytes + 1)
        }
    }

    private func need(_ count: Int) async throws {
        while received.readableBytes < count {
            let next = try await inbound.next()
            let more = try #require(next, "the server closed the connection")
            received.writeImmutableBuffer(more)
        }
    }
}

/// A running server, with methods that send requests to it.
struct TestServer {
    let node: FakeNode
    let port: Int

    /// Runs a server while `body` runs.
    static func run<Result: Sendable>(
        node: FakeNode = FakeNode(), tracer: RequestTracer? = nil, events: EventFeed = EventFeed(),
        observer: HTTPObserver? = nil,
        configure: (inout HTTPAPIConfiguration) -> Void = { _ in },
        _ body: @escaping @Sendable (TestServer) async throws -> Result
    ) async throws -> Result {
        var configuration = HTTPAPIConfiguration()
        configuration.wallClock = node.clock
        configure(&configuration)
        let api = HTTPAPI(
            service: node.service, configuration: configuration, tracer: tracer, events: events, observer: observer)
        let (ports, portsInput) = AsyncStream.makeStream(of: Int.self)
        let application = api.application(
            host: "127.0.0.1", port: 0, on: .singletonMultiThreadedEventLoopGroup,
            onListening: { portsInput.yield($0) })
        return try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await application.run() }
            var iterator = ports.makeAsyncIterator()
            let bound = await iterator.next()
            let port = try #require(bound)
            let result = try await body(TestServer(node: node, port: port))
            tasks.cancelAll()
            try await tasks.waitForAll()
            return result
        }
    }

    static var quiet: Logger {
        Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() })
    }

    func connected<Result: Sendable>(
        _ body: @escaping @Sendable (RawConnection) async throws -> Result
    ) async throws -> Result {
        let client = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
                }
            }
        return try await client.executeThenClose { inbound, outbound in
            try await body(RawConnection(inbound, outbound, client.channel))
        }
    }

    /// Sends one request on a new connection.
    func ask(
        _ method: String, _ target: String, _ fields: [String: String] = [:], body: String = ""
    ) async throws -> RawResponse {
        try await ask(method, target, fields, bytes: ByteBuffer(string: body))
    }

    func ask(
        _ method: String, _ target: String, _ fields: [String: String] = [:], bytes: ByteBuffer
    ) async throws -> RawResponse {
        try await connected { connection in
            try await connection.send(Self.head(method, target, fields, length: bytes.readableBytes))
            try await connection.send(bytes)
            return try await connection.response(toHead: method == "HEAD")
        }
    }

    static func head(_ method: String, _ target: String, _ fields: [String: String], length: Int) -> String {
        var head = "\(method) \(target) HTTP/1.1\r\nHost: localhost\r\n"
        for (name, value) in fields.sorted(by: { $0.key < $1.key }) {
            head += "\(name): \(value)\r\n"
        }
        if method == "POST", fields["Content-Type"] == nil {
            head += "Content-Type: application/json\r\n"
        }
        if length > 0 || method == "PUT" || method == "POST" {
            head += "Content-Length: \(length)\r\n"
        }
        return head + "\r\n"
    }
}

extension EventLoopGroup where Self == MultiThreadedEventLoopGroup {
    static var singletonMultiThreadedEventLoopGroup: MultiThreadedEventLoopGroup { .singleton }
}
