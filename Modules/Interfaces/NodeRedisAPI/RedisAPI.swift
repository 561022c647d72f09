import ConnectionAdmission
import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RedisCommands
import RequestTracing
import StateMachines
import Synchronization

/// The Redis interface of a node: what its connections share.
package final class RedisAPI: Sendable {
    let gate: Gate
    let configuration: RedisAPIConfiguration
    let connections: ConnectionBudget
    let wallClock: @Sendable () -> UInt64
    let tracer: RequestTracer?
    let observer: RedisObserver?
    let clients = ClientList()
    let turns: TurnsByLoop = TurnsByLoop()
    let scripts = KnownScripts()
    let refusals: RefusalLog
    let hostNames: HostNames
    /// `nil` unless this is the atomic port.
    let atomic: AtomicPort?
    let databaseSizes = DatabaseSizes()
    let replyBudget: ReplyBudget
    let connectionLimits: ConnectionLimits
    let subscriptions: SubscriptionTable
    /// The budget of the messages that wait for all subscribers. Once they are written, they are unread answers.
    let waitingMessages: UnreadAnswers
    /// The bytes of the messages that may wait for one subscriber, which must not use up that budget.
    let mailboxByteLimit: Int

    /// The bytes that count towards ``RedisAPIConfiguration/inputByteLimit``.
    let inputBytes = Atomic(0)
    let acceptedConnections = Atomic(0)
    let commandCount = Atomic(0)
    /// The reads that have found a value, and those that have not.
    let hits = Atomic(0)
    let misses = Atomic(0)
    let created = NIODeadline.now()

    /// Creates the interface of a node.
    ///
    /// - Parameters:
    ///   - service: The node.
    ///   - configuration: The limits and timeouts.
    ///   - connections: The budget for connections and unread replies, which other listeners may share.
    ///   - wallClock: Returns the time by which values expire, in milliseconds since 1970.
    ///   - tracer: Chooses the commands that get a span; `nil` for none.
    ///   - observer: Receives what happens to connections, and the commands that fail.
    package init(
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
        // The protocol cannot carry a trace context.
        self.tracer = tracer?.drawsSamples == true ? tracer : nil
        self.observer = observer
        refusals = RefusalLog(warn: configuration.warn, count: configuration.countRefusal, wallClock: wallClock)
        connectionLimits = ConnectionLimits(configuration, unread: connections.unreadAnswers)
        // The runner of a database has limited its reply already.
        replyBudget = ReplyBudget(
            within: connections.unreadAnswers, valueByteLimit: service.valueByteLimit,
            limitsEachReply: configuration.databases == nil)
        let messageBytes = configuration.databases?.valueBytes ?? service.valueByteLimit
        mailboxByteLimit = max(connections.unreadAnswers.limit / 4, 2 * messageBytes + Mailbox.allowance)
        waitingMessages = UnreadAnswers(limit: 2 * mailboxByteLimit)
        subscriptions = SubscriptionTable(byteLimit: configuration.inputByteLimit / 4, within: waitingMessages)
        hostNames = HostNames(advertising: configuration.host)
        atomic =
            configuration.isAtomic
            ? AtomicPort(
                behind: gate, monitors: SubscriptionTable(byteLimit: 1 << 20, within: waitingMessages),
                wallClock: wallClock) : nil
        if configuration.isSentinel { configuration.failover?.publishEvents(to: subscriptions) }
        gate.addReceiver { [subscriptions, audience, weak atomic] message in
            if message.audience == .atomicPorts { return atomic?.receive(message) ?? 0 }
            return message.audience == audience ? subscriptions.deliver(message) : 0
        }
        gate.addRespondent { [subscriptions, scripts, clients, audience, host = hostNames.own] asked in
            let (question, port): (RedisQuestion, ChannelMessage.Audience) =
                if case .atomic(let inner) = asked { (inner, .atomic) } else { (asked, .shared) }
            guard port == audience else { return [] }
            let names: [String] =
                question == .clients ? clients.lines : question == .host ? [host].compactMap(\.self) : []
            return names.map { RedisAnswer.Entry(name: ByteBuffer(string: $0), count: 0) }
                + subscriptions.entries(for: question) + scripts.answer(question)
        }
    }

    /// Who gets the messages of its clients.
    var audience: ChannelMessage.Audience { configuration.isSentinel ? .sentinel : atomic == nil ? .shared : .atomic }

    /// The kind of server, as `HELLO` and `INFO` name it.
    var mode: String { configuration.isSentinel ? "sentinel" : "standalone" }

    /// Whether this is the atomic port of a node that cannot serve it: it reaches too few members, or is in a standby.
    var isCutOff: Bool { atomic != nil && configuration.failover?.own.fitness == .cutOff }

    /// Creates a server for this interface.
    ///
    /// - Parameters:
    ///   - host: The address or name to listen on.
    ///   - port: The port; with 0 the system chooses one.
    ///   - group: The event loops that serve the connections. With those of the node, a request stays on one thread.
    ///   - onListening: Called once with the bound port.
    package func application(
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
        let visitor = try gate.reception?.receive(channel, via: .redis)
        let handlers = channel.pipeline.syncOperations
        guard let account = ClientAccount(of: channel, in: connections) else {
            observer?(.refused)
            let answer = ByteBuffer(string: "-ERR max number of clients reached\r\n")
            return try handlers.addHandler(RefusingHandler(answer: answer))
        }
        try handlers.addHandler(RedisConnection(api: self, account: account, channel: channel, visitor: visitor))
    }

    /// Lists a page, and selects the keys that are wanted. Calls `completion` on any thread.
    func list(_ listing: Listing, in client: RequestContext, completion: @escaping @Sendable (ListResponse) -> Void) {
        do {
            let call: NodeCall = listing.database == .zero ? .listDatabaseZero(listing.request) : .list(listing.request)
            try gate.perform(call, in: client) { response in
                // This is the event loop of the control plane, which must not fall behind with gossip.
                guard case .success(let page) = response, listing.isSlow(for: page) else {
                    return completion(response.map(listing.select))
                }
                Task { completion(.success(listing.select(from: page))) }
            }
        } catch {
            completion(.failure(error.failure))
        }
    }
}
