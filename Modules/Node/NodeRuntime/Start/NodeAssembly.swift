import ClusterBackup
import ClusterMessages
import ConnectionAdmission
import Coordinator
import DynamoProtocol
import Gossip
import GossipNetwork
import LoadControl
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeMetrics
import NodeRequests
import NodeSecurity
import RPC
import RedisCommands
import ReplicaSync
import RequestTracing
import Ring
import StateMachines
import Storage
import Synchronization

/// Puts together the parts of a node that belongs to a cluster, and starts them.
///
/// ```
///   RPCPort ──► Gate ──► LocalNodeService ──► a ShardRunner for each event loop ──► StorageRunner
///      └──────────────────────┴─────────────► ControlRunner ◄── GossipSocket
/// ```
struct NodeAssembly {
    let environment: NodeEnvironment
    let home: NodeHome
    let directory: DataDirectory
    let port: RPCPort
    /// The address at which other nodes reach this one.
    let endpoint: Endpoint
    let security: NodeGuard?
    /// Whether this start has created the cluster, alone or with others.
    let isFounder: Bool
    /// Whether the node was a member before this start.
    let isRestart: Bool

    private var configuration: ServerConfiguration { environment.configuration }
    private var observers: NodeObservers { environment.observers }
    private var loops: [any EventLoop] { Array(environment.group.makeIterator()) }
    private var name: String { home.record?.name ?? "" }

    /// Opens the store and the port for gossip, starts the state machines, and admits peers and clients.
    ///
    /// - Parameter nameWatch: The task that watches the advertised name, which ends with the node.
    func start(nameWatch: Task<Void, Never>?) async throws(StartFailure) -> NodeServer {
        let seedWatch: SeedWatch = SeedWatch(
            of: configuration.seeds, by: port.inquiries, home, directory, observers: observers)
        var generator: SeededGenerator = SeededGenerator(seed: .random(in: 0 ... .max))
        let incarnation: UInt64 = home.identity.identity.incarnation
        // First, because the store may need the space.
        SnapshotKeeper.removeLeftovers(in: directory.path, on: directory.fileSystem)
        let claims: ClaimKeeper = try ClaimKeeper(
            in: directory, isRestart: isRestart, acceptsLoss: configuration.acceptsLoss)
        let memory: ProcessMemory? = configuration.memory
        let traffic: Traffic = makeTraffic(within: memory)
        let (storage, inventory): (StorageRunner, StoreInventory) = try NodeServer.openStorage(
            home, directory, configuration, traffic: traffic, memory: memory, seededBy: &generator,
            observers: observers)

        let plane: ControlPlane = ControlPlane(
            own: home.node, membership: home.membership, restoredIncarnation: incarnation, store: storage.reader,
            configuration: configuration.control(in: home.ring), seed: generator.next())
        let view: ClusterView = plane.view
        let control: ControlRunner = ControlRunner(
            machine: plane, eventLoop: loops[0], storage: storage, claims: claims, observers: observers,
            metrics: environment.metrics)
        control.sharedSettings = configuration.sharedSettings
        let tracer: RequestTracer? = RequestTracer(configuration.tracing, node: name, cluster: configuration.cluster)
        let settings: ShardConfiguration = configuration.shard(
            bootID: home.record?.bootID ?? generator.next(), isTraced: tracer != nil)
        let shards: [ShardRunner] = makeShards(settings, view, storage: storage, control: control, tracer: tracer)
        let backups: BackupService = BackupService(
            clusterName: configuration.cluster, directory: directory,
            control: control)
        let groups: GroupRouter = GroupRouter(
            in: view, shards: shards, control: control,
            limits: configuration.databaseLimits,
            memoryLimit: memory?.limit?.byteCount, unread: port.clients.unreadAnswers,
            tableShardCount: configuration.tableShardCount)
        let callers: CallerWatch = CallerWatch(of: configuration.control(in: home.ring).clusterTag, by: port.inquiries)
        let datagrams: GossipSocket = try await openGossipPort(for: control, callers, orClose: storage)
        let archive = ArchiveDriver(configuration, name: name, control: control, groups: groups)
        let service: LocalNodeService = LocalNodeService(
            clusterName: configuration.cluster, valueByteLimit: configuration.valueByteLimit, shards: shards,
            control: control, backups: backups, groups: groups, archive: archive, security: security)
        let gate: Gate = makeGate(before: service, settings, control: control, traffic: traffic)

        let dialer: PeerDialer = port.dialer
        for shard in shards {
            shard.start(view: view, dialer: dialer, randomSeed: generator.next(), shards: shards, control: control)
        }
        groups.start(view: view, dialer: dialer)
        control.start(
            dialer: dialer, shards: shards, groups: groups, datagrams: datagrams,
            seeds: GossipSeeds(configuration.seeds),
            inventory: inventory, randomSeed: generator.next())
        let nextStart = NextStartWatch(configuration, name: name, logger: observers.log?.logger)
        let room = RoomWatch(name: name)
        let largeKeys: LargeKeyWatch = LargeKeyWatch()
        loops[0].scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [security, name] _ in
            storage.tick()
            nextStart.tick(beside: storage)
            room.tick(at: control)
            largeKeys.tick(beside: storage, in: control.machine.view.ring.tokenSpace)
            control.callAbsentMember()
            let lockouts: [HealthProblem] = (security?.lockouts() ?? []).map {
                HealthProblem(.access, "\(name): \($0)")
            }
            control.hostProblems =
                nextStart.problems + room.problems + largeKeys.problems + seedWatch.problems + lockouts
            backups.tick()
            service.archiveWatch.tick(at: service)
        }
        MetricsCollector(service: service, clients: port.clients, security: security).start()
        startSecurity(dialer: dialer, control: control, storage: storage)
        let groupFrames = FrameBudget(byteLimit: configuration.bufferBytes(atMost: 32 << 20))
        let rpc = RPCService(of: service, behind: gate, security: security, groupFrames: groupFrames)
        await admit(to: rpc, shards: shards, control: control)
        // Only now does the node know the tokens.
        archive?.start(at: service, security: security)

        return NodeServer(
            service: service, gate: gate, security: security, name: name, endpoint: endpoint, group: environment.group,
            listener: port.listener, clients: port.clients, datagrams: datagrams, shards: shards, control: control,
            storage: storage, directory: directory, observers: observers,
            directReader: DirectReader(
                control: control, observers: observers, defaultRead: configuration.read, isTraced: tracer != nil),
            watches: [
                Task { await seedWatch.run(reportingTo: control) }, Task { await callers.run(reportingTo: control) },
                nameWatch,
            ].compactMap { $0 })
    }

    /// Returns the queue in which clients' operations wait for their admission.
    private func makeTraffic(within memory: ProcessMemory?) -> Traffic {
        let (observers, log): (NodeObservers, OverloadLog) = (observers, OverloadLog(logger: observers.log?.logger))
        return Traffic(
            AdmissionQueue(eventLoops: loops.count, byteLimit: min(memory?.limit?.queueBytes ?? .max, 64 << 20)),
            timeout: configuration.timeout.nanoseconds, timerOn: loops[0]
        ) { refused in
            if let refused { observers.observe(.request(refused)) }
            log.noteRefusal(at: Clock.now())
        }
    }

    private func makeShards(
        _ shared: ShardConfiguration, _ view: ClusterView, storage: StorageRunner, control: ControlRunner,
        tracer: RequestTracer?
    ) -> [ShardRunner] {
        loops.enumerated().map { index, loop in
            var own: ShardConfiguration = shared
            own.index = index
            return ShardRunner(
                index: index, machine: RequestShard(configuration: own, view: view), eventLoop: loop, storage: storage,
                control: { control.receive($0) }, observers: observers, tracer: tracer)
        }
    }

    private func makeGate(
        before service: LocalNodeService, _ shard: ShardConfiguration, control: ControlRunner, traffic: Traffic
    ) -> Gate {
        Gate(
            before: service, policy: configuration.policy(guardedBy: security), reception: security, traffic: traffic,
            writeTerms: { [timeout = shard.timeout] in
                // All partitions have the same number of owners.
                let owners: Int = control.publishedView.withLock {
                    $0.ring.replicas(of: PartitionID(index: 0)).ownerCount
                }
                return WriteTerms(owners: owners, timeout: timeout)
            }, valueCheck: { $0.flawOfCollection }, groups: service.groups, tables: service.groups.tables,
            metrics: environment.metrics, tableBackups: service.archive?.tableBackups,
            isStandby: { control.isStandby.load(ordering: .relaxed) }, lackOfData: { control.claims.refusal },
            disks: { ClusterDisks(of: control.publishedView.withLock { $0.ring.members }) })
    }

    private func openGossipPort(
        for control: ControlRunner, _ callers: CallerWatch, orClose storage: StorageRunner
    ) async throws(StartFailure) -> GossipSocket {
        let address: Endpoint = Endpoint(host: port.bindHost, port: endpoint.port)
        var handlers = GossipSocket.Handlers { datagram, sender in
            callers.note(datagram, from: sender)
            control.receive(.datagram(datagram, from: sender))
        }
        handlers.ignored = { [observers] in observers.observe(.message(.datagramIgnored($0, from: $1))) }
        handlers.failed = { [observers] in observers.observe(.message(.datagramsFailed($0))) }
        if let seal = security?.gossip {
            handlers.seal = { seal.seal($0) }
            handlers.open = { bytes, sender in seal.open(bytes, from: "\(sender)") }
        }
        do {
            return try await GossipSocket.bind(
                host: address.host, port: address.port, eventLoop: loops[0], handlers: handlers)
        } catch {
            await storage.close()
            throw .port("\(ListenFailure(error, of: .gossip, at: address))")
        }
    }

    private func startSecurity(dialer: PeerDialer, control: ControlRunner, storage: StorageRunner) {
        security?.start(
            home.node, isFounder: isFounder, dialer: dialer, on: loops[0],
            members: { [own = home.record] in control.publishedView.withLock { $0.ring.members }.secured(with: own) },
            time: { storage.time.milliseconds() })
    }

    /// Admits peers at once, and clients when the node has heard from the members which tokens are valid.
    private func admit(to service: RPCService, shards: [ShardRunner], control: ControlRunner) async {
        port.router.start(
            shards: shards, control: control, service: service, observers: observers, admitsClients: security == nil)
        await security?.catchUp()
        port.router.admitClients()
    }
}
