import Coordinator
import Gossip
import NodeControl
import RPCFraming
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Testing
import VirtualDisk

@testable import ClusterSimulator

/// The simulator's `World`, as tests use it: hosts are named by their indices, and what the nodes report is kept. A run
/// is a function of its seed.
final class VirtualCluster {
    let seed: UInt64
    let script: ScriptedCluster
    /// The observations of all nodes.
    private(set) var observations: [(host: Int, observation: NodeObservation)] = []
    /// The responses to requests for pages of keys, by client.
    private(set) var listings: [UInt64: ListResponse] = [:]
    /// The results of operators' requests.
    private(set) var commits: [UInt64: CommitOutcome] = [:]
    /// Receives the effects of each event, before they are executed.
    var onEffects: ((_ host: Int, _ effects: [NodeEffect]) -> Void)?

    /// Creates a cluster without hosts. `datagramLoss` is a probability; frames are only lost with their connection.
    init(
        seed: UInt64 = 1, partitions: Int = 32, datagramLoss: Double = 0,
        configure: (inout WorldOptions) -> Void = { _ in }
    ) throws {
        var options = WorldOptions(ring: try #require(RingConfiguration(partitions: partitions, replicas: 3)))
        // Anti-entropy would hide what hints and transfers fail to do, so it runs only on command, like reaping.
        (options.repair.period, options.repair.scrubPeriod, options.reaping.period) = (nil, nil, nil)
        // A test can then see that a node responds at once, or by the deadline.
        options.hasClientDelay = false
        configure(&options)
        self.seed = seed
        script = ScriptedCluster(options: options, seed: seed)
        world.network.conditions.packetLoss = NetworkConditions.threshold(datagramLoss)
        world.observer = { [unowned self] in record($1, of: $0.index) }
    }

    var world: World { script.world }
    var hosts: [SimulatedHost] { world.hosts }
    /// The hosts with a running node.
    var running: [Int] { world.running }
    var ring: RingConfiguration { world.ring }
    var now: Instant { world.instant }

    private func record(_ effects: [NodeEffect], of host: Int) {
        onEffects?(host, effects)
        for effect in effects {
            switch effect {
            case .answerListing(let response, let client): listings[client] = response
            case .answerCommit(let outcome, let request): commits[request] = outcome
            case .observe(let observation): observations.append((host, observation))
            default: break
            }
        }
    }

    // MARK: - Hosts

    /// Adds a host, and starts a new node on it: the first of the cluster, or one that joins through
    /// the host with the index `member`, at once or when it is admitted.
    @discardableResult
    func add(joiningThrough member: Int? = nil, weight: UInt32 = 100, waits: Bool = false) throws -> Int {
        try world.add(joining: member.flatMap(world.invitation), waits: waits, weight: weight)
        return hosts.count - 1
    }

    /// Starts the node whose data is on a host's disk.
    func start(_ index: Int, seeds: [GossipAddress] = []) throws {
        try world.start(hosts[index], seeds: seeds)
    }

    /// Ends a node in the worst way for its data: what is not synced is lost or torn, as in a power failure. Its
    /// connections are closed as after a kill, so the others notice it at once.
    func crash(_ index: Int) {
        world.end(hosts[index], by: .kill)
        hosts[index].fileSystem.crash(using: &world.generator)
    }

    /// Stops a node cleanly.
    func stop(_ index: Int) throws {
        try hosts[index].node?.close()
        world.end(hosts[index], by: .kill)
    }

    // MARK: - The network

    /// Partitions the network between two groups of hosts, which need not exist yet. Their connections are lost after
    /// `Connections.keepaliveTime`.
    func partition(_ group: [Int], from others: [Int]) {
        world.network.block(group.flatMap { one in others.flatMap { [World.pair(one, $0), World.pair($0, one)] } })
    }

    /// Ends all network partitions.
    func heal() { world.network.unblockAll() }

    /// Passes an event to a node.
    func deliver(_ event: NodeEvent, to index: Int) {
        world.deliver(.node(event), to: hosts[index], life: hosts[index].life)
    }

    /// Passes a request to a node, as from the next host. The response goes nowhere.
    func inject(_ kind: FrameKind, _ payload: ByteBuffer, into index: Int) {
        let frame = Frame(header: FrameHeader(kind: kind, requestID: 1), payload: payload)
        world.connections.inject(frame, into: hosts[index], as: hosts[(index + 1) % hosts.count].id)
    }

    /// Sends a membership to a node, as from the next host.
    func announce(_ exchange: MembershipExchange, to index: Int) {
        var payload = ByteBuffer()
        exchange.encode(into: &payload)
        inject(.exchange, payload, into: index)
    }

    // MARK: - Time

    /// Runs the cluster for a duration.
    func run(_ duration: Duration) {
        _ = run(within: duration) { false }
    }

    /// Runs the cluster until a condition holds, which is checked after each event. Returns `false` if it does not hold
    /// in time.
    func run(within limit: Duration, until isReached: () -> Bool) -> Bool {
        let end = now.advanced(by: limit).nanoseconds
        while !isReached() {
            guard script.advance(until: end) else { return isReached() }
        }
        return true
    }
}
