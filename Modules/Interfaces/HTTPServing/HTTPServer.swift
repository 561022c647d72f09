import ConnectionAdmission
import NIOCore
import NIOHTTP1
import StateMachines

/// The limits and the budgets of HTTP connections. All ports of one server share them, whichever API they serve.
package final class HTTPServer: Sendable {
    /// What each connection may take.
    package struct Limits: Sendable {
        /// How long a connection may be idle between requests, and how long a head may take.
        package var idleTimeout: Duration = .seconds(60)
        /// How long a body may take.
        package var requestTimeout: Duration = .seconds(60)
        /// How long a client may go without reading its response.
        package var stallTimeout: Duration = .seconds(10)
        /// The same while the unread responses of all clients are pressing.
        package var pressedStallTimeout: Duration = .seconds(2)
        /// How long a connection that is being closed waits for the client to close it too.
        package var lingerTimeout: Duration = .seconds(30)
        /// Bytes of a body that are read and discarded meanwhile.
        package var lingerByteLimit: Int = 16 << 20
        /// How long requests in flight may take to finish when the server stops.
        package var stopGrace: Duration = .seconds(5)
        /// The size and the number of header fields.
        package var head: NIOHTTPDecoderLimitConfiguration = NIOHTTPDecoderLimitConfiguration()

        package init() {}

        var shortestTimeout: Duration { min(idleTimeout, requestTimeout, lingerTimeout) }
    }

    let limits: Limits
    /// The open connections and their unread responses, counted together with those of other listeners.
    package let connections: ConnectionBudget
    /// Memory for the bodies of all requests in flight.
    let bodies: ByteBudget
    let wallClock: @Sendable () -> UInt64
    private let prepareChannel: ChannelPreparation

    /// Creates a server. `wallClock` returns the time for `Date`, in milliseconds since 1970.
    package init(
        limits: Limits, connections: ConnectionBudget, bodyByteLimit: Int, wallClock: @escaping @Sendable () -> UInt64,
        prepareChannel: @escaping ChannelPreparation = { _, _ in }
    ) {
        self.limits = limits
        self.connections = connections
        self.wallClock = wallClock
        self.prepareChannel = prepareChannel
        bodies = ByteBudget(bodyByteLimit)
    }

    /// Returns the service that serves an API at a port. `makeHandler` is called for each new channel, and may add
    /// channel handlers in front of HTTP, such as those of TLS.
    package func service(
        at endpoint: Endpoint, on group: any EventLoopGroup,
        makeHandler: @escaping @Sendable (any Channel) throws -> any HTTPHandler,
        onListening: @escaping @Sendable (Endpoint) async -> Void
    ) -> ListenerService {
        var listener: Listener = Listener(for: .http, at: endpoint, on: group, prepareChannel: prepareChannel) {
            try self.serve($0, with: makeHandler($0))
        }
        listener.allowsHalfClosure = true
        // Most requests are shorter, and a client that waits keeps the buffer.
        listener.firstReadBytes = 1024
        listener.watermarks = .init(low: 8 << 10, high: 16 << 10)
        return ListenerService(listener, stopGrace: limits.stopGrace, onListening: onListening)
    }

    /// Serves a new channel, on its event loop, if there is room for another connection.
    package func serve(_ channel: any Channel, with handler: any HTTPHandler) throws {
        if let account = ClientAccount(of: channel, in: connections, usesReserve: true) {
            try open(channel, with: handler, account: account)
            return
        }
        handler.handle(.refused)
        var reply: HTTPReply = handler.reply(to: .noRoom, method: nil)
        reply.fields[.connection] = "close"
        var bytes: ByteBuffer = ByteBuffer()
        reply.writeHead(into: &bytes)
        bytes.writeImmutableBuffer(reply.body)
        try channel.pipeline.syncOperations.addHandler(RefusingHandler(answer: bytes, linger: .seconds(1)))
    }

    /// Serves a channel that has been admitted.
    @discardableResult
    func open(_ channel: any Channel, with handler: any HTTPHandler, account: ClientAccount) throws -> HTTPConnection {
        let decoder: RequestDecoder = RequestDecoder(limits: limits.head)
        let connection: HTTPConnection = HTTPConnection(
            of: self, handler: handler, account: account, on: channel.eventLoop)
        try channel.pipeline.syncOperations.addHandlers(
            ByteToMessageHandler(decoder), RequestQueue(for: connection, behind: decoder))
        return connection
    }
}
