import CSystemMemory
import Logging
import NodeControl
import NodeHTTPAPI
import NodeRedisAPI
import NodeRuntime
import NodeSettings
import RequestTracing
import ServiceLifecycle
import StateMachines
import Synchronization
import TraceExport
import UnixSignals

/// A node as a process: it starts with its configuration, reports when it serves, and stops on SIGTERM or SIGINT.
///
/// The node takes its data directory and its TCP port, joins or begins its cluster, and then opens UDP, HTTP and the
/// Redis protocol. Once it serves its share of the data, it prints one line `ready …` on standard output. At SIGTERM or
/// SIGINT, HTTP and Redis stop first; then the node finishes the requests in flight and closes its storage. SIGHUP,
/// SIGUSR1 and SIGUSR2 ask other programs to open their log files again. The node has no such file, so it logs these
/// signals and goes on; at SIGHUP, it also reads its secret and certificates again.
package struct Daemon: Sendable {
    private let configuration: DaemonConfiguration
    private let log: NodeLog

    /// A node with this configuration.
    package init(_ configuration: DaemonConfiguration, log: NodeLog) {
        self.configuration = configuration
        self.log = log
    }

    /// Runs until a signal, or until `toystore leave` stops it; throws if the node cannot start, or has to stop.
    package func run() async throws {
        let openFiles = DescriptorLimit.raise()
        if openFiles < 4096 {
            log.logger.warning(
                "this process may have only \(openFiles) files and connections open, half of them for clients; raise the limit to 4096 or more (ulimit -n, or LimitNOFILE= of a systemd unit)"
            )
        }
        let logger = log.logger
        // The group stops its services in the reverse order, so the node stops after its servers.
        let group = ServiceGroup(services: [], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
        let interruption = StartInterruption(log: log) { Task { await group.triggerGracefulShutdown() } }
        defer { interruption.end() }
        let tracing = DaemonTracing(configuration, logger: logger)
        var configuration = configuration
        configuration.server.tracing.tracer = tracing.tracer
        configuration.server.ownsProcess = true
        // Without this, the process would keep the memory that answers to slow clients, or a large delete, took.
        toystore_return_blocks(512 << 10, Int32(min(configuration.server.lowestMemoryLimit / 256, 4 << 20)))
        if let exporter = tracing.exporter {
            await group.addServiceUnlessShutdown(.init(service: exporter, serviceName: "OTLP"))
        }
        let process = NodeProcess(configuration: configuration, log: log, group: group, interruption: interruption)
        await group.addServiceUnlessShutdown(
            .init(
                service: process, successTerminationBehavior: .gracefullyShutdownGroup, serviceName: "node"))
        let signals = await UnixSignalsSequence(trapping: .sighup, .sigusr1, .sigusr2)
        let listening = Task {
            for await signal in signals {
                if signal == .sighup, process.running.server.withLock({ $0?.reloadCredentials() }) == true {
                    logger.notice("\(signal) received: the node reads its secret and certificates again")
                } else {
                    logger.notice("\(signal) received: the node has no log file to reopen, and continues")
                }
            }
        }
        defer { listening.cancel() }
        try await group.run()
    }
}

/// The node as a service of a group. Once it has started, it adds the servers for its clients to the group.
private struct NodeProcess: Service {
    let configuration: DaemonConfiguration
    let log: NodeLog
    let group: ServiceGroup
    let interruption: StartInterruption
    let events = EventFeed()
    let running = Running()

    /// The node, once it has started.
    final class Running: Sendable {
        let server = Mutex<NodeServer?>(nil)
    }

    func run() async throws {
        // A signal stops a node that waits for its seeds at once.
        let started = try await cancelWhenGracefulShutdown { () -> NodeServer? in
            do {
                return try await NodeServer.start(observedServer, logger: log.logger)
            } catch StartFailure.cancelled {
                return nil
            }
        }
        interruption.end()
        guard let server = started else { return }
        running.server.withLock { $0 = server }
        server.onStopRequest {
            Task { await group.triggerGracefulShutdown() }
        }
        let servers = ClientServers(node: server, configuration: configuration, events: events, logger: log.logger)
        let listeners = await addListeners(of: servers)
        let listening = Task {
            for listener in listeners {
                for await _ in listener {}
            }
        }
        let announcement = Task {
            await listening.value
            await server.whenServing()
            // A program that waits for the announcement may ask for the master at once.
            await servers.failover?.refresh()
            if !Task.isCancelled {
                await announce(server)
            }
        }
        let report = Task {
            await listening.value
            await SystemdReport(logger: log.logger).follow(server)
        }
        // Throws if the task is cancelled, which stops the node too.
        try? await gracefulShutdown()
        for task in [announcement, report, listening] { task.cancel() }
        await report.value
        SystemdNotification.stopping.send(logger: log.logger)
        await server.stop()
        log.logger.notice("stopped")
    }

    /// Adds the servers for clients to the group. Returns a stream for each, which ends when the server listens.
    private func addListeners(of servers: ClientServers) async -> [AsyncStream<Never>] {
        var streams: [AsyncStream<Never>] = []
        var services: [any Service] = []
        if let endpoint = configuration.httpEndpoint {
            let (listening, report) = AsyncStream.makeStream(of: Never.self)
            streams.append(listening)
            services.append(servers.http(at: endpoint) { _ in report.finish() })
        }
        for case (let endpoint?, let isAtomic) in [
            (configuration.redisEndpoint, false), (configuration.atomicRedisEndpoint, true),
        ] {
            let (listening, report) = AsyncStream.makeStream(of: Never.self)
            streams.append(listening)
            services.append(servers.redis(at: endpoint, isAtomic: isAtomic) { _ in report.finish() })
        }
        if let endpoint = configuration.sentinelEndpoint {
            let (listening, report) = AsyncStream.makeStream(of: Never.self)
            streams.append(listening)
            services.append(servers.sentinel(at: endpoint) { _ in report.finish() })
        }
        if let failover = servers.failover { services.append(failover) }
        await group.addServiceUnlessShutdown(
            .init(
                service: ConcurrentServices(services: services), successTerminationBehavior: .ignore,
                failureTerminationBehavior: .gracefullyShutdownGroup, serviceName: "listeners"))
        return streams
    }

    /// The node's configuration, with the subscribers that the process adds to its observations.
    private var observedServer: ServerConfiguration {
        var server = configuration.server
        let report: SystemdReport = SystemdReport(logger: log.logger)
        server.onOperatorNeeded = { report.note(awaitingOperator: $0) }
        server.observers.append { [events] observation in
            switch observation {
            case .node(.control(let control)): events.observe(control)
            case .start(.waiting(let obstacle)): report.note(obstacle)
            default: break
            }
        }
        return server
    }

    private func announce(_ server: NodeServer) async {
        let members = await server.memberCount()
        SystemdNotification.ready.send(logger: log.logger)
        await log.announce(
            [
                "name": "\(server.name)", "rpc": "\(server.endpoint)",
                "http": "\(configuration.httpEndpoint?.description ?? "off")",
                "resp": "\(configuration.redisEndpoint?.description ?? "off")", "members": .stringConvertible(members),
                // Last, because programs may read the others by their positions.
                "atomic": configuration.atomicRedisEndpoint.map { "\($0)" },
                "sentinel": configuration.sentinelEndpoint.map { "\($0)" },
            ], Welcome(configuration: configuration, endpoint: server.endpoint, members: members))
    }
}

extension DaemonConfiguration {
    /// The endpoint of HTTP, or `nil` if it is disabled.
    fileprivate var httpEndpoint: Endpoint? {
        let port = server.httpPort(withPort: server.port)
        return port == 0 ? nil : Endpoint(host: server.host, port: port)
    }

    fileprivate var sentinelEndpoint: Endpoint? {
        server.sentinelPort.flatMap { $0 == 0 ? nil : Endpoint(host: server.host, port: $0) }
    }

    var atomicRedisEndpoint: Endpoint? {
        server.atomicRedisPort.flatMap { $0 == 0 ? nil : Endpoint(host: server.host, port: $0) }
    }

    /// The endpoint of the Redis protocol, or `nil` if it is disabled.
    fileprivate var redisEndpoint: Endpoint? {
        server.respPort.flatMap { $0 == 0 ? nil : Endpoint(host: server.host, port: $0) }
    }
}
