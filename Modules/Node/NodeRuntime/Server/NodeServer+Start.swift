import Backup
import ConnectionAdmission
import Coordinator
import Gossip
import LoadControl
public import Logging
import NIOCore
import NIOPosix
import NodeCore
import NodeGate
import NodeMetrics
import NodeSecurity
import PosixDisk
import RPC
import ReplicaHandoff
import RequestTracing
import Ring
import StateMachines
import Storage
import Synchronization
import VirtualDisk
import WireFormat

extension NodeServer {
    /// Starts a node: locks its data directory, opens its ports, and creates or joins its cluster.
    ///
    /// Returns when the node takes part in the cluster. It may then still be receiving its share of the data;
    /// ``whenServing()`` waits for that. As long as a new node's seeds do not answer, this method waits.
    public static func start(
        _ configuration: ServerConfiguration, logger: Logger
    ) async throws(StartFailure) -> NodeServer {
        let loopCount = configuration.eventLoops ?? UsableCores.current - 1
        let threads = max(1, min(loopCount, ServerConfiguration.eventLoopLimit))
        let minimum = DescriptorLimit.minimum(eventLoops: threads)
        guard DescriptorLimit.current >= minimum else {
            throw .configuration(
                "this process may only have \(DescriptorLimit.current) files and connections open, but a node needs at least \(minimum); raise the limit to 4096 or more (ulimit -n, or LimitNOFILE= in a systemd unit)"
            )
        }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: threads)
        do throws(StartFailure) {
            let metrics = MetricsRecorder(shards: threads, factory: configuration.metricsFactory)
            var observers = NodeObservers(log: ObservationLogger(logger: logger), metrics: metrics)
            configuration.observers.forEach { observers.subscribe($0) }
            return try await start(configuration, group: group, observers: observers, metrics: metrics, logger: logger)
        } catch {
            try? await group.shutdownGracefully()
            throw error
        }
    }

    private static func start(
        _ configuration: ServerConfiguration, group: MultiThreadedEventLoopGroup, observers: NodeObservers,
        metrics: MetricsRecorder, logger: Logger
    ) async throws(StartFailure) -> NodeServer {
        let bindHost = try await OwnAddress.bound(to: configuration.host)
        let ports = 0...Endpoint.portLimit
        guard ports.contains(configuration.port), ports.contains(configuration.respPort ?? 0),
            ports.contains(configuration.httpPort(withPort: configuration.port))
        else {
            throw .configuration(
                "a port must be a number from 0 to \(Endpoint.portLimit); without --http-port, HTTP uses --port + 1")
        }
        for seed in configuration.seeds where !(1...Endpoint.portLimit).contains(seed.port) {
            throw .configuration(
                "the seed \(seed) is not a valid address: its port must be from 1 to \(Endpoint.portLimit)")
        }
        let fileSystem: any FileSystem =
            configuration.fileSystem ?? (configuration.engine == .memory ? VirtualFileSystem() : PosixFileSystem())
        let path = configuration.directory
        let directory = try DataDirectory(path: path, fileSystem: fileSystem)
        let contents = try directory.contents()
        if let refusal = NodeStart(configuration, directory: path, contents: contents).refusalOfDirectory {
            throw StartFailure(refusal)
        }
        let security = try SecurityStart(configuration: configuration, bindHost: bindHost, logger: logger)
            .run(in: directory, with: contents)
        security?.watch(on: group.next())
        var system = SystemRandomNumberGenerator()
        var generator = SeededGenerator(seed: system.next())
        let node = contents.node ?? NodeID(high: system.next(), low: system.next())
        let hello = try makeHello(for: node, configuration)

        // Ports come first: the address of the node depends on them, and a port in use is detected before anything is
        // written.
        let responder = StartupResponder(configuration: contents.ring)
        let router = ConnectionRouter(responder: responder)
        var acceptor = RPCAcceptor(
            hello: hello, admit: { router.refusal(of: $0) }, makeDelegate: { router.delegate(of: $0) })
        if let security { acceptor.logIn = { security.refusal(of: $0, on: $1) } }
        let clients = ConnectionBudget(
            limit: DescriptorLimit.clientLimit, unreadByteLimit: configuration.bufferBytes(atMost: 128 << 20))
        var connections = configuration.connections
        connections.handshakingConnectionLimit = min(
            connections.handshakingConnectionLimit, DescriptorLimit.current / 8)
        var dialer = PeerDialer(as: hello, configuration: connections, observer: observers.rpc)
        dialer.encryption = security?.encryption
        let listener: RPCListener
        do throws(ListenFailure) {
            listener = try await RPCListener.bind(
                to: Endpoint(host: bindHost, port: configuration.port), acceptor: acceptor, group: group,
                clients: clients, configuration: connections, observer: observers.rpc,
                prepareChannel: { [prepare = configuration.prepareChannel] channel in
                    try prepare(channel, .rpc)
                    _ = try security?.receive(channel, via: .rpc)
                })
        } catch {
            throw .port("\(error)")
        }
        let port = listener.endpoint.port
        var nameWatch: Task<Void, Never>?
        do throws(StartFailure) {
            try await checkPort(configuration.httpPort, of: .http, host: bindHost, group: group)
            try await checkPort(configuration.respPort, of: .redis, host: bindHost, group: group)
            let own = try await OwnAddress(
                bound: bindHost, advertising: configuration.reachableHost, observers: observers)
            let host = own.advertised
            nameWatch = Task { await own.watch(reportingTo: observers) }
            let inquiries = InquiryClient(
                as: try makeHello(for: node, configuration, features: .inquiry), with: dialer,
                on: group.next())
            let runner = NodeStartRunner(
                node: node, directory: directory, contents: contents, configuration: configuration,
                endpoint: Endpoint(host: host, port: port), loopback: LoopbackCheck(bound: bindHost, advertised: host),
                inquiries: inquiries, responder: responder, observers: observers)
            let (home, unconfirmedSeeds) = try await runner.run()
            return try await startRunners(
                home, dialer: dialer, bindHost: bindHost, host: host, port: port, directory: directory,
                listener: listener, clients: clients, router: router, security: security,
                isFounder: !contents.isOfMember && home.record?.state == .up,
                watch: SeedWatch(of: unconfirmedSeeds, by: inquiries, home, directory, observers: observers),
                nameWatch: nameWatch, configuration, group: group, generator: &generator, observers: observers,
                metrics: metrics)
        } catch {
            nameWatch?.cancel()
            await listener.close()
            throw error
        }
    }

    /// Checks that the port of a listener is free, if it has one. These listeners start last.
    private static func checkPort(
        _ port: Int?, of kind: ListenFailure.Listener, host: String, group: any EventLoopGroup
    ) async throws(StartFailure) {
        guard let port, port != 0 else { return }
        let listener = Listener(for: kind, at: Endpoint(host: host, port: port), on: group) { _, _ in
        } serve: { _ in
        }
        do {
            try await listener.bind().close(grace: .zero)
        } catch {
            throw .port("\(error)")
        }
    }

    /// Opens the storage, and starts the state machines on their event loops.
    private static func startRunners(
        _ home: NodeHome, dialer: PeerDialer, bindHost: String, host: String, port: Int, directory: DataDirectory,
        listener: RPCListener, clients: ConnectionBudget, router: ConnectionRouter, security: NodeGuard?,
        isFounder: Bool, watch: SeedWatch,
        nameWatch: Task<Void, Never>?, _ configuration: ServerConfiguration,
        group: MultiThreadedEventLoopGroup,
        generator: inout SeededGenerator, observers: NodeObservers, metrics: MetricsRecorder
    ) async throws(StartFailure) -> NodeServer {
        let incarnation = home.identity.identity.incarnation
        // First, because the store may need the space.
        SnapshotKeeper.removeLeftovers(in: directory.path, on: directory.fileSystem)
        let loops = Array(group.makeIterator())
        let (memory, overloadLog) = (configuration.memory, OverloadLog(logger: observers.log?.logger))
        let traffic = Traffic(
            AdmissionQueue(eventLoops: loops.count, byteLimit: min(memory?.limit?.queueBytes ?? .max, 64 << 20)),
            timeout: configuration.timeout.nanoseconds, timerOn: loops[0]
        ) { refused in
            observers.observe(.request(refused))
            overloadLog.noteRefusal(at: Clock.now())
        }
        let (storage, inventory) = try openStorage(
            home, directory, configuration, traffic: traffic, memory: memory, seededBy: &generator,
            observers: observers)
        let machine = ControlPlane(
            own: home.node, membership: home.membership, restoredIncarnation: incarnation,
            store: storage.reader, configuration: configuration.control(in: home.ring), seed: generator.next())
        let view = machine.view
        let control = ControlRunner(
            machine: machine, eventLoop: loops[0], storage: storage, observers: observers, metrics: metrics)
        var dialer = dialer
        dialer.admit = { [releases = control.releases] in releases.refusal(ofNodeWith: $0) }

        let tracer = RequestTracer(configuration.tracing, node: home.record?.name ?? "", cluster: configuration.cluster)
        var shardConfiguration = configuration.shard(
            bootID: home.record?.bootID ?? generator.next(), isTraced: tracer != nil)
        let shards = loops.enumerated().map { index, loop in
            shardConfiguration.index = index
            return ShardRunner(
                index: index, machine: RequestShard(configuration: shardConfiguration, view: view), eventLoop: loop,
                storage: storage, control: { control.receive($0) }, observers: observers, tracer: tracer)
        }
        let backups = BackupService(
            clusterName: configuration.cluster, valueByteLimit: configuration.valueByteLimit, directory: directory,
            control: control)
        let service = LocalNodeService(
            clusterName: configuration.cluster, valueByteLimit: configuration.valueByteLimit, shards: shards,
            control: control, backups: backups)
        let (write, timeout) = (shardConfiguration.write, shardConfiguration.timeout)
        let gate = Gate(
            before: service, policy: configuration.policy(guardedBy: security), reception: security, traffic: traffic,
            writeTerms: {
                // All partitions have the same number of owners.
                let owners = control.publishedView.withLock { $0.ring.replicas(of: PartitionID(index: 0)).ownerCount }
                return WriteTerms(owners: owners, write: write, timeout: timeout)
            })

        let datagrams: GossipSocket
        do {
            datagrams = try await GossipSocket.bind(
                host: bindHost, port: port, eventLoop: loops[0], seal: security?.gossip, observers: observers
            ) { datagram, address in control.receive(.datagram(datagram, from: address)) }
        } catch {
            await storage.close()
            throw .port("\(ListenFailure(error, of: .gossip, at: Endpoint(host: bindHost, port: port)))")
        }
        for shard in shards {
            shard.start(view: view, dialer: dialer, randomSeed: generator.next(), shards: shards, control: control)
        }
        control.start(
            dialer: dialer, shards: shards, datagrams: datagrams, seeds: GossipSeeds(configuration.seeds),
            inventory: inventory, randomSeed: generator.next())
        loops[0].scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { _ in
            storage.tick()
            backups.tick()
        }
        MetricsCollector(service: service, clients: clients, security: security).start()
        security?.start(
            home.node, isFounder: isFounder, dialer: dialer, on: loops[0],
            members: { [own = home.record] in control.publishedView.withLock { $0.ring.members }.secured(with: own) },
            time: { storage.time.milliseconds() })
        router.start(
            shards: shards, control: control, service: RPCService(of: service, behind: gate, security: security),
            observers: observers, admitsClients: security == nil)
        await security?.catchUp()
        router.admitClients()
        return NodeServer(
            service: service, gate: gate, security: security, name: home.record?.name ?? "",
            endpoint: Endpoint(host: host, port: port),
            group: group, listener: listener, clients: clients, datagrams: datagrams, shards: shards, control: control,
            storage: storage, directory: directory, observers: observers,
            directReader: DirectReader(
                control: control, observers: observers, defaultRead: configuration.read, isTraced: tracer != nil),
            watches: [Task { await watch.run(reportingTo: control) }, nameWatch].compactMap { $0 })
    }

    private static func makeHello(
        for node: NodeID, _ configuration: ServerConfiguration, features: ProtocolFeatures = []
    ) throws(StartFailure) -> Hello {
        do throws(DecodingFailure) {
            return try Hello(
                role: .peer, nodeID: node, clusterName: configuration.cluster,
                features: features.union([.extensions, .registers, .congestion, .farewell]))
        } catch {
            throw .configuration("the cluster's name must have 1 to 64 bytes: \(error)")
        }
    }
}
