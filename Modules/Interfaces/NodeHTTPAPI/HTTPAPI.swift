import ConnectionAdmission
import Coordinator
import HTTPServing
import NIOCore
import NodeControl
import NodeGate
import RequestTracing
import StateMachines

/// The HTTP interface of a node: the routes, statuses, headers and JSON that other programs rely on.
///
/// It has no state but the service and its limits. Any number of servers can be created from it; they share the limits.
package final class HTTPAPI: Sendable {
    let gate: Gate
    let configuration: HTTPAPIConfiguration
    let access: HTTPAccess
    /// The connections and their budgets. Another API shares them by adding its port to this server.
    package let server: HTTPServer
    let observer: HTTPObserver?
    let tracer: RequestTracer?
    let events: EventFeed
    /// Response bytes that clients have not read yet, over all connections.
    var answers: UnreadAnswers { server.connections.unreadAnswers }

    /// Creates the HTTP interface of `service`, which is retained.
    ///
    /// `connections` is a connection budget that is shared with other listeners of the process. If it is `nil`, this
    /// interface has its own, limited by ``HTTPAPIConfiguration/connectionLimit`` and
    /// ``HTTPAPIConfiguration/answerByteLimit``. `observer` receives the observations of all servers. Without
    /// `tracer`, requests are not traced. `events` is the source of `GET /v1/events`; the caller passes the node's
    /// observations to it.
    package init(
        service: any NodeService, configuration: HTTPAPIConfiguration = HTTPAPIConfiguration(),
        connections: ConnectionBudget? = nil, tracer: RequestTracer? = nil, events: EventFeed = EventFeed(),
        observer: HTTPObserver? = nil
    ) {
        gate = .of(service)
        self.tracer = tracer
        self.observer = observer
        self.events = events
        self.configuration = configuration
        let connections: ConnectionBudget =
            connections
            ?? ConnectionBudget(limit: configuration.connectionLimit, unreadByteLimit: configuration.answerByteLimit)
        server = HTTPServer(
            limits: configuration.serverLimits, connections: connections, bodyByteLimit: configuration.bodyByteLimit,
            wallClock: configuration.wallClock, prepareChannel: configuration.prepareChannel)
        access = HTTPAccess(
            hosts: configuration.allowedHosts, origins: configuration.allowedOrigins, onRefusal: configuration.onRefusal
        )
    }

    /// Creates a server for this API.
    ///
    /// - Parameters:
    ///   - host: The address or name to listen on.
    ///   - port: The port; with 0 the system chooses one.
    ///   - group: The event loops that serve the connections. It must outlive the server.
    ///   - onListening: Called once with the bound port, before the first request is accepted.
    package func application(
        host: String, port: Int, on group: any EventLoopGroup,
        onListening: @escaping @Sendable (Int) async -> Void = { _ in }
    ) -> HTTPApplication {
        let service: ListenerService = server.service(at: Endpoint(host: host, port: port), on: group) { channel in
            try PortHandler(of: self, for: channel)
        } onListening: { endpoint in
            self.observer?(.listening(endpoint))
            await onListening(endpoint.port)
        }
        return HTTPApplication(service: service)
    }

    /// The rejection of a request because a limit is reached.
    var noRoom: Problem { Problem(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), isWrite: false) }
}
