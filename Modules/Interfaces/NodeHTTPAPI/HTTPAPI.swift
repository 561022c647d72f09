public import ConnectionAdmission
import Coordinator
public import NIOCore
import NIOHTTP1
public import NodeCore
import NodeGate
public import RequestTracing
import StateMachines

/// The HTTP interface of a node: the routes, statuses, headers and JSON that other programs rely on.
///
/// It has no state but the service and its limits. Any number of servers can be created from it; they share the limits.
public struct HTTPAPI: Sendable {
    let gate: Gate
    let configuration: HTTPAPIConfiguration
    let access: HTTPAccess
    /// The open connections, counted together with those of other listeners.
    let connections: ConnectionBudget
    let observer: HTTPObserver?
    let tracer: RequestTracer?
    let events: EventFeed
    /// Memory for the bodies of all requests in flight.
    let bodies: ByteBudget
    /// Response bytes that clients have not read yet, over all connections.
    var answers: UnreadAnswers { connections.unreadAnswers }

    /// Creates the HTTP interface of `service`, which is retained.
    ///
    /// `connections` is a connection budget that is shared with other listeners of the process. If it is `nil`, this
    /// interface has its own, limited by ``HTTPAPIConfiguration/connectionLimit`` and
    /// ``HTTPAPIConfiguration/answerByteLimit``. `observer` receives the observations of all servers. Without
    /// `tracer`, requests are not traced. `events` is the source of `GET /v1/events`; the caller passes the node's
    /// observations to it.
    public init(
        service: any NodeService, configuration: HTTPAPIConfiguration = HTTPAPIConfiguration(),
        connections: ConnectionBudget? = nil, tracer: RequestTracer? = nil, events: EventFeed = EventFeed(),
        observer: HTTPObserver? = nil
    ) {
        gate = .of(service)
        self.tracer = tracer
        self.observer = observer
        self.events = events
        self.configuration = configuration
        self.connections =
            connections
            ?? ConnectionBudget(limit: configuration.connectionLimit, unreadByteLimit: configuration.answerByteLimit)
        access = HTTPAccess(
            hosts: configuration.allowedHosts, origins: configuration.allowedOrigins, onRefusal: configuration.onRefusal
        )
        bodies = ByteBudget(configuration.bodyByteLimit)
    }

    /// Creates a server for this API.
    ///
    /// - Parameters:
    ///   - host: The address or name to listen on.
    ///   - port: The port; with 0 the system chooses one.
    ///   - group: The event loops that serve the connections. It must outlive the server.
    ///   - onListening: Called once with the bound port, before the first request is accepted.
    public func application(
        host: String, port: Int, on group: any EventLoopGroup,
        onListening: @escaping @Sendable (Int) async -> Void = { _ in }
    ) -> HTTPApplication {
        var listener = Listener(
            for: .http, at: Endpoint(host: host, port: port), on: group, prepareChannel: configuration.prepareChannel
        ) { try serve($0) }
        listener.allowsHalfClosure = true
        // Most requests are shorter, and a client that waits keeps the buffer.
        listener.firstReadBytes = 1024
        listener.watermarks = .init(low: 8 << 10, high: 16 << 10)
        return HTTPApplication(
            service: ListenerService(listener, stopGrace: configuration.stopGrace) { endpoint in
                observer?(.listening(endpoint))
                await onListening(endpoint.port)
            })
    }

    /// Serves a new channel, on its event loop, if there is room for another connection.
    func serve(_ channel: any Channel) throws {
        let visitor = try gate.reception?.receive(channel, via: .http)
        let handlers = channel.pipeline.syncOperations
        guard let account = ClientAccount(of: channel, in: connections, usesReserve: true) else {
            observer?(.refused)
            var reply = Reply(noRoom)
            reply.fields[.connection] = "close"
            var answer = ByteBuffer()
            reply.writeHead(into: &answer)
            answer.writeImmutableBuffer(reply.body)
            return try handlers.addHandler(RefusingHandler(answer: answer, linger: .seconds(1)))
        }
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = configuration.headerByteLimit
        limits.maxHeaderListSize = configuration.headerListByteLimit
        limits.maxHeaderFieldCount = configuration.headerCountLimit
        let decoder = RequestDecoder(limits: limits)
        try handlers.addHandlers(
            ByteToMessageHandler(decoder),
            HTTPConnection(api: self, decoder: decoder, account: account, visitor: visitor))
        observer?(.opened(isRestricted: account.isRestricted))
    }

    /// The rejection of a request because a limit is reached.
    var noRoom: Problem { Problem(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), isWrite: false) }
}
