public import ConnectionAdmission
import Coordinator
public import NIOCore
public import NodeCore
import NodeGate
import NodeMetrics
import RedisCommands
public import RequestTracing
import StateMachines
import Synchronization

/// The Redis interface of a node: what its connections share.
public final class RedisAPI: Sendable {
    let gate: Gate
    let configuration: RedisAPIConfiguration
    let connections: ConnectionBudget
    let wallClock: @Sendable () -> UInt64
    let tracer: RequestTracer?
    let observer: RedisObserver?

    /// The bytes that count towards ``RedisAPIConfiguration/inputByteLimit``.
    let inputBytes = Atomic(0)
    let openConnections = Atomic(0)
    let acceptedConnections = Atomic(0)
    let commandCount = Atomic(0)
    private let created = NIODeadline.now()

    /// Creates the interface of a node.
    ///
    /// - Parameters:
    ///   - service: The node.
    ///   - configuration: The limits and timeouts.
    ///   - connections: The budget for connections and unread replies, which other listeners may share.
    ///   - wallClock: Returns the time by which values expire, in milliseconds since 1970.
    ///   - tracer: Chooses the commands that get a span; `nil` for none.
    ///   - observer: Receives what happens to connections, and the commands that fail.
    public init(
        service: any NodeService, configuration: RedisAPIConfiguration = RedisAPIConfiguration(),
        connections: ConnectionBudget, wallClock: @escaping @Sendable () -> UInt64, tracer: RequestTracer? = nil,
        observer: RedisObserver? = nil
    ) {
        var configuration = configuration
        configuration.commandByteLimit = max(
            configuration.commandByteLimit, service.valueByteLimit + 2 * RequestLimits.keyBytes)
        gate = .of(service)
        self.configuration = configuration
        self.connections = connections
        self.wallClock = wallClock
        self.tracer = tracer
        self.observer = observer
    }

    /// Creates a server for this interface.
    ///
    /// - Parameters:
    ///   - host: The address or name to listen on.
    ///   - port: The port; with 0 the system chooses one.
    ///   - group: The event loops that serve the connections. With those of the node, a request stays on one thread.
    ///   - onListening: Called once with the bound port.
    public func application(
        host: String, port: Int, on group: any EventLoopGroup,
        onListening: @escaping @Sendable (Int) -> Void = { _ in }
    ) -> RedisApplication {
        var listener = Listener(
            for: .redis, at: Endpoint(host: host, port: port), on: group, prepareChannel: configuration.prepareChannel
        ) { try self.serve($0) }
        listener.allowsHalfClosure = true
        return RedisApplication(
            service: ListenerService(listener, stopGrace: configuration.stopGrace) { onListening($0.port) })
    }

    /// Serves a new channel, on its event loop, if there is room for another connection.
    func serve(_ channel: any Channel) throws {
        let handlers = channel.pipeline.syncOperations
        guard let account = ClientAccount(of: channel, in: connections) else {
            observer?(.refused)
            let answer = ByteBuffer(string: "-ERR max number of clients reached\r\n")
            return try handlers.addHandler(RefusingHandler(answer: answer))
        }
        try handlers.addHandler(RedisConnection(api: self, account: account, channel: channel))
    }

    /// Answers a question that has arrived at `endpoint`. Calls `completion` on any thread.
    func answer(
        _ query: Command.Query, at endpoint: Endpoint, in client: RequestContext,
        completion: @escaping @Sendable (Reply) -> Void
    ) {
        func ask<Answer>(_ call: NodeCall<Answer>, then handle: @escaping @Sendable (Answer) -> Void) {
            do {
                try gate.perform(call, in: client, completion: handle)
            } catch {
                completion(Reply(error.failure))
            }
        }
        switch query {
        case .scan(let scan):
            ask(.list(scan.request)) { response in
                if let next = scan.continued(after: response) {
                    return self.answer(.scan(next), at: endpoint, in: client, completion: completion)
                }
                // This is the event loop of the control plane, which must not fall behind with gossip.
                guard scan.isSlow(for: response) else { return completion(scan.reply(to: response)) }
                Task { completion(scan.reply(to: response)) }
            }
        case .size:
            ask(.clusterStatus()) { status in
                completion(
                    status.estimatedKeyCount.map(Reply.integer)
                        ?? .error("CLUSTERDOWN no member that holds a partition has reported its keys"))
            }
        case .info(let sections) where sections.contains(.keyspace):
            ask(.knownStatus()) {
                completion(self.info(port: endpoint.port, keys: $0.estimatedKeyCount).reply(with: sections))
            }
        case .info(let sections):
            completion(info(port: endpoint.port, keys: nil).reply(with: sections))
        case .cluster(let question):
            let advertised = configuration.advertised
            ask(.knownStatus()) { status in
                let topology = ClusterTopology(status, at: advertised ?? endpoint, listsOthers: advertised == nil)
                completion(topology.reply(to: question))
            }
        }
    }

    private func info(port: Int, keys: Int?) -> ServerInfo {
        ServerInfo(
            port: port, uptimeSeconds: UInt64((NIODeadline.now() - created).nanoseconds / 1_000_000_000),
            openConnections: openConnections.load(ordering: .relaxed),
            acceptedConnections: acceptedConnections.load(ordering: .relaxed),
            commands: commandCount.load(ordering: .relaxed), residentBytes: ProcessReadings.readResidentBytes() ?? 0,
            keys: keys)
    }
}
