import Logging
import NodeControl
import NodeHTTPAPI
import NodeRedisAPI
import NodeRuntime
import NodeSettings
import StateMachines

/// Creates the servers of a process for HTTP and the Redis protocol. They share the node's gate, event loops, limit on
/// clients, preparation of channels, tracer and clock.
struct ClientServers {
    let node: NodeServer
    let configuration: DaemonConfiguration
    let events: EventFeed
    let logger: Logger
    /// `nil` without an atomic port.
    let failover: FailoverWatch?

    init(node: NodeServer, configuration: DaemonConfiguration, events: EventFeed, logger: Logger) {
        self.node = node
        self.configuration = configuration
        self.events = events
        self.logger = logger
        failover = configuration.atomicRedisEndpoint.map { bound in
            FailoverWatch(
                of: node.service, at: Endpoint(host: configuration.server.reachableHost, port: bound.port),
                sentinelPort: configuration.server.sentinelPort ?? 0, masterName: configuration.sentinelName,
                wallClock: { node.clusterTime() })
        }
    }

    /// Returns the server for HTTP. `onListening` gets the bound port.
    func http(at endpoint: Endpoint, onListening: @escaping @Sendable (Int) -> Void) -> HTTPApplication {
        var settings = HTTPAPIConfiguration()
        settings.allowedHosts =
            [configuration.server.host, configuration.server.reachableHost] + configuration.allowedHosts
        settings.bodyByteLimit = configuration.server.bufferBytes(atMost: settings.bodyByteLimit)
        settings.batchByteLimit = min(settings.batchByteLimit, settings.bodyByteLimit)
        settings.allowedOrigins = configuration.allowedOrigins
        settings.trustsInvocationIDs = configuration.invocationIDs == .trust
        settings.wallClock = { [node] in node.clusterTime() }
        settings.metrics = { [node] in await node.metrics() }
        settings.onRefusal = { [logger] in logger.warning("an HTTP request was refused: \($0)") }
        settings.prepareChannel = configuration.server.prepareChannel
        let api = HTTPAPI(
            service: node.service, configuration: settings, connections: node.clients, tracer: node.tracer,
            events: events, observer: { [node] in node.observers.observe(.http($0)) })
        return api.application(host: endpoint.host, port: endpoint.port, on: node.group, onListening: onListening)
    }

    /// Returns the server for the Redis protocol. `onListening` gets the bound port.
    func redis(at endpoint: Endpoint, isAtomic: Bool = false, onListening: @escaping @Sendable (Int) -> Void)
        -> RedisApplication
    {
        var settings = RedisAPIConfiguration()
        settings.isAtomic = isAtomic
        settings.host = configuration.server.reachableHost
        settings.advertised = configuration.advertisedRedisEndpoint
        settings.inputByteLimit = configuration.server.bufferBytes(atMost: settings.inputByteLimit)
        settings.commandByteLimit = min(settings.commandByteLimit, settings.inputByteLimit)
        if isAtomic { settings.databases = configuration.server.databaseLimits }
        settings.isStrict = configuration.isRedisStrict
        settings.runsTransactionsPerKey = configuration.redisMulti == .perKey
        settings.reconnectsInOutage = isAtomic && configuration.redisOutage == .reconnect
        settings.flushesAll = configuration.redisFlush == .all
        settings.scriptTimeLimit = configuration.server.scriptTimeLimit
        settings.isOnDisk = configuration.server.engine == .log
        settings.servesAlone = configuration.server.servesAlone
        settings.servesLocally = configuration.server.servesLocally
        settings.countRefusal = { [node] in node.observers.countRedisRefusal() }
        if configuration.server.whenFull == .expireEarly, !isAtomic {
            settings.expiredEarly = { [node] in node.expiredEarly }
        }
        return redis(at: endpoint, with: settings, onListening: onListening)
    }

    /// Returns the server for the protocol of Redis Sentinel. `onListening` gets the bound port.
    func sentinel(at endpoint: Endpoint, onListening: @escaping @Sendable (Int) -> Void) -> RedisApplication {
        var settings = RedisAPIConfiguration()
        settings.isSentinel = true
        // Its commands are short. A quarter of this is for subscriptions, of which each client has one or two.
        settings.inputByteLimit = configuration.server.bufferBytes(atMost: 32 << 20)
        settings.commandByteLimit = 64 << 10
        return redis(at: endpoint, with: settings, onListening: onListening)
    }

    private func redis(
        at endpoint: Endpoint, with settings: RedisAPIConfiguration, onListening: @escaping @Sendable (Int) -> Void
    ) -> RedisApplication {
        var settings = settings
        settings.failover = failover
        settings.warn = { [logger] in logger.warning("\($0)") }
        settings.prepareChannel = configuration.server.prepareChannel
        let api = RedisAPI(
            service: node.service, configuration: settings, connections: node.clients,
            wallClock: { [node] in node.clusterTime() }, tracer: node.tracer,
            observer: { [node] in node.observers.observe(.redis($0)) })
        return api.application(host: endpoint.host, port: endpoint.port, on: node.group, onListening: onListening)
    }
}
