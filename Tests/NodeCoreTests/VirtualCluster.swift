import AntiEntropy
import Causality
import Coordinator
import Gossip
import Hashing
import NodeCore
import Reaping
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk
import VirtualTime
import WireFormat

/// A cluster of whole nodes in one thread. It runs the state machines, codecs and storage engine of production with a
/// simulated network, disks and clock. A run is a function of its seed.
final class VirtualCluster {
    /// The properties of the cluster, its network and its disks.
    struct Options {
        var seed: UInt64 = 1
        var partitions = 32
        var replicas = 3
        /// The number of lost datagrams in a thousand. Frames are only lost with their connection.
        var datagramLoss: UInt64 = 0
        /// The latency of a message in nanoseconds: the minimum, and the range above it.
        var delay: (least: Int64, spread: UInt64) = (50_000, 400_000)
        /// The duration of a commit in nanoseconds: the minimum, and the range above it.
        var commitDelay: (least: Int64, spread: UInt64) = (100_000, 900_000)
        var shards = 2
        var evictAfter: Duration?
        /// The time between rounds of reaping; `nil` to reap only on command.
        var reapPeriod: Duration?
    }

    /// Something that is scheduled for a host. It is dropped if the node stops before.
    enum Delivery {
        case event(NodeEvent)
        case commit
        /// The host's connections to one run of another host's node are lost.
        case loss(of: Int, life: Int)
        /// The host connects to another one again, if it can reach it.
        case connection(to: Int)
    }

    struct Scheduled {
        var host: Int
        var life: Int
        var delivery: Delivery
    }

    /// A connection, identified by the host that opened it. The lane is `nil` for a push-pull exchange.
    struct Connection: Hashable {
        var opener: Int
        var life: Int
        var lane: Int?
    }

    static let cluster = "virtual"
    static let firstWall: UInt64 = 1_700_000_000_000

    let options: Options
    let ring: RingConfiguration
    var now = Instant.zero
    var hosts: [VirtualHost] = []
    var generator: SeededGenerator
    /// A hash of all events so far, in order.
    private(set) var trace: UInt64 = 0
    private(set) var eventCount = 0
    /// The observations of all nodes, for tests.
    var observations: [(host: Int, observation: NodeObservation)] = []
    /// The responses to requests for pages of keys, by client.
    var listings: [UInt64: ListResponse] = [:]
    /// Receives the effects of each event, before they are executed.
    var onEffects: ((_ host: Int, _ effects: [NodeEffect]) -> Void)?
    /// Whether a node can only ask the members of its ring, like a server, which knows no other endpoints.
    var connectsOnlyMembers = false

    private var deliveries = Schedule<Instant, Scheduled>()
    private var connections: [Connection] = []
    private var connectionNumbers: [Connection: UInt32] = [:]
    /// The pairs of hosts that are partitioned from each other, the lower index first.
    private var cuts: Set<[Int]> = []
    /// The directed pairs of hosts without an open connection. Sending between them fails at once.
    private var closed: Set<[Int]> = []
    /// The frames that a network partition delays, until it heals or the connection is lost.
    private var held: [(pair: [Int], frame: Scheduled)] = []
    private var replies: [UInt64: Response] = [:]
    /// The host that got each client's request, and the run of its node.
    private var clients: [UInt64: (host: Int, life: Int)] = [:]
    private var nextClient: UInt64 = 1
    /// The results of operators' requests.
    private(set) var commits: [UInt64: CommitOutcome] = [:]
    private var effects = Effects<NodeEffect>()

    init(_ options: Options = Options()) {
        self.options = options
        guard let ring = RingConfiguration(partitions: options.partitions, replicas: options.replicas) else {
            preconditionFailure("a ring of \(options.partitions) partitions")
        }
        self.ring = ring
        generator = SeededGenerator(seed: options.seed)
    }

    // MARK: - Hosts

    /// Adds a host, and starts a new node on it: the first of the cluster, or one that joins through
    /// the host with the index `member`, at once or when it is admitted.
    @discardableResult
    func add(joiningThrough member: Int? = nil, weight: UInt32 = 100, waits: Bool = false) throws -> Int {
        let index = hosts.count
        let id = NodeID(from: &generator)
        hosts.append(VirtualHost(index: index, id: id))
        var membership = Membership()
        if let member, let other = hosts[member].node {
            var bytes = ByteBuffer()
            other.exchange.encode(into: &bytes, isExtended: false)
            membership = try MembershipExchange(decoding: &bytes).membership
        }
        let record = Member(
            id: id, name: "host-\(index)", host: hosts[index].address.host, port: hosts[index].address.port,
            weight: weight, state: member == nil ? .up : waits ? .waiting : .joining,
            holdings: member == nil ? .all(of: ring.partitions) : .none(of: ring.partitions))
        _ = try NodeHome.create(
            record, joining: membership, cluster: Self.cluster, ring: ring, in: VirtualHost.directory,
            on: hosts[index].fileSystem)
        try start(index, seeds: member.map { [hosts[$0].address] } ?? [])
        return index
    }

    /// Starts the node whose data is on a host's disk.
    func start(_ index: Int, seeds: [GossipAddress] = []) throws {
        let fileSystem = hosts[index].fileSystem
        guard let home = try NodeHome.open(in: VirtualHost.directory, on: fileSystem, bootID: generator.next()) else {
            preconditionFailure("host \(index) has no data directory")
        }
        var log = LogEngine.Configuration()
        log.segmentByteCount = 1 << 16
        log.preallocationByteCount = 4 << 10
        log.reservedByteCount = 0
        let engine = try LogEngine(fileSystem, directory: VirtualHost.directory + "/store", configuration: log)
        var configuration = NodeConfiguration(control: ControlConfiguration(cluster: Self.cluster, ring: ring))
        // Anti-entropy would hide what hints and transfers fail to do, so it runs only on command, like reaping.
        (configuration.control.repair.period, configuration.control.repair.scrubPeriod) = (nil, nil)
        configuration.control.reaping.period = options.reapPeriod
        configuration.control.evictAfter = options.evictAfter
        configuration.shards = options.shards
        configuration.hasSeeds = !seeds.isEmpty
        let node = try SingleThreadedNode(
            home: home, engine: engine, configuration: configuration, seed: generator.next())
        hosts[index].node = node
        for other in hosts.indices where other != index {
            closed.remove([index, other])
            schedule(.connection(to: index), on: other, after: 100_000_000)
        }
        deliver(.event(.start(seeds: seeds)), to: index)
    }

    /// Simulates a power failure: unsynced data is lost or torn.
    func crash(_ index: Int) {
        leave(index)
        hosts[index].fileSystem.crash(using: &generator)
    }

    /// Stops a node cleanly.
    func stop(_ index: Int) throws {
        try hosts[index].node?.close()
        leave(index)
        hosts[index].fileSystem.endProcess()
    }

    private func leave(_ index: Int) {
        guard hosts[index].node != nil else { return }
        hosts[index].node = nil
        hosts[index].deadline = nil
        hosts[index].life += 1
        hosts[index].isCommitting = false
        for other in hosts.indices where other != index {
            // The operating system of the host closes the connections of the dead process.
            schedule(.loss(of: index, life: hosts[index].life - 1), on: other, after: 1_000_000)
        }
    }

    // MARK: - Faults of the network

    func isCut(_ first: Int, _ second: Int) -> Bool {
        cuts.contains([min(first, second), max(first, second)])
    }

    /// Partitions the network between two groups of hosts. Their connections are lost after two seconds.
    func partition(_ group: [Int], from others: [Int]) {
        for first in group {
            for second in others {
                cuts.insert([min(first, second), max(first, second)])
                // Hosts that are added later are partitioned from the start.
                guard max(first, second) < hosts.count else { continue }
                for (opener, other) in [(first, second), (second, first)] {
                    schedule(.loss(of: other, life: hosts[other].life), on: opener, after: 2_000_000_000)
                }
            }
        }
    }

    /// Ends all network partitions. The hosts connect again after half a second.
    func heal() {
        for pair in cuts.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            for (opener, other) in [(pair[0], pair[1]), (pair[1], pair[0])] {
                schedule(.connection(to: other), on: opener, after: 500_000_000)
            }
        }
        cuts = []
        for (_, frame) in held {
            deliveries.insert(frame, at: now.advanced(byNanoseconds: delay()))
        }
        held = []
    }

    // MARK: - Time

    /// Runs the cluster for a duration.
    func run(_ duration: Duration) {
        let end = now.advanced(by: duration)
        while step(until: end) {}
        now = end
    }

    /// Runs the cluster until a condition holds. Returns `false` if it does not hold in time.
    func run(within limit: Duration, until isReached: () -> Bool) -> Bool {
        let end = now.advanced(by: limit)
        while !isReached() {
            guard step(until: end) else {
                now = end
                return isReached()
            }
        }
        return true
    }

    /// Handles the next event or deadline. Returns `false` if none is due by `end`.
    private func step(until end: Instant) -> Bool {
        var timer: (time: Instant, host: Int)?
        for host in hosts {
            if let deadline = host.deadline, timer.map({ deadline < $0.time }) ?? true {
                timer = (max(deadline, now), host.index)
            }
        }
        if let nextTime = deliveries.nextTime, timer.map({ nextTime <= $0.time }) ?? true {
            guard let (time, next) = deliveries.popFirst(until: end) else { return false }
            now = max(now, time)
            if hosts[next.host].life == next.life {
                deliver(next.delivery, to: next.host)
            }
            return true
        }
        guard let timer, timer.time <= end else { return false }
        now = timer.time
        expire(timer.host)
        return true
    }

    func schedule(_ delivery: Delivery, on host: Int, after nanoseconds: Int64) {
        deliveries.insert(
            Scheduled(host: host, life: hosts[host].life, delivery: delivery),
            at: now.advanced(byNanoseconds: nanoseconds))
    }

    /// Sends a frame over a connection. A network partition delays it.
    private func transmit(_ event: NodeEvent, from index: Int, to other: Int) {
        guard isCut(index, other) else {
            schedule(.event(event), on: other, after: delay())
            return
        }
        let frame = Scheduled(host: other, life: hosts[other].life, delivery: .event(event))
        held.append(([index, other], frame))
    }

    private func lose(_ other: Int, _ life: Int, from index: Int) {
        guard isCut(index, other) || hosts[other].life != life, !closed.contains([index, other]) else { return }
        closed.insert([index, other])
        held.removeAll { $0.pair == [index, other] || $0.pair == [other, index] }
        deliver(.event(.lost(hosts[other].id, lane: nil)), to: index)
    }

    private func connect(to other: Int, from index: Int) {
        guard !isCut(index, other), hosts[other].node != nil, closed.remove([index, other]) != nil else { return }
        deliver(.event(.reached(hosts[other].id, lane: nil)), to: index)
    }

    // MARK: - Events

    private func expire(_ index: Int) {
        guard let node = hosts[index].node else { return }
        note(1, index)
        setWall(of: node, index)
        node.expire(at: now, into: &effects)
        executeEffects(from: index)
    }

    private func deliver(_ delivery: Delivery, to index: Int) {
        guard let node = hosts[index].node else { return }
        setWall(of: node, index)
        switch delivery {
        case .commit:
            note(2, index)
            hosts[index].isCommitting = false
            hosts[index].commitFailure = node.commit(at: now, into: &effects)
        case .event(let event):
            note(event, index)
            node.receive(event, at: now, into: &effects)
        case .loss(let other, let life):
            lose(other, life, from: index)
        case .connection(let other):
            connect(to: other, from: index)
        }
        executeEffects(from: index)
    }

    private func setWall(of node: SingleThreadedNode, _ index: Int) {
        let milliseconds = now.nanoseconds / 1_000_000 + hosts[index].wallSkew
        node.wall = UInt64(max(Int64(Self.firstWall) + milliseconds, 0))
    }

    private func executeEffects(from index: Int) {
        hosts[index].deadline = hosts[index].node?.nextDeadline
        let all = effects.takeAll()
        onEffects?(index, all)
        for effect in all {
            switch effect {
            case .send(let bytes, let address):
                guard let to = host(at: address), !isCut(index, to), !generator.chance(options.datagramLoss, in: 1000)
                else { break }
                schedule(.event(.datagram(bytes, from: hosts[index].address)), on: to, after: delay())
            case .ask(let frame, let node, let lane):
                let to = hosts.firstIndex { $0.id == node }
                let isKnown = !connectsOnlyMembers || hosts[index].node?.view.ring.index(of: node) != nil
                guard let to, isKnown, !closed.contains([index, to]) else {
                    schedule(.event(.notSent(frame, to: node, lane: lane)), on: index, after: 0)
                    break
                }
                ask(frame, from: index, to: to, lane: lane)
            case .pushPull(let frame, let address):
                if let to = host(at: address), !isCut(index, to), !closed.contains([index, to]) {
                    ask(frame, from: index, to: to, lane: nil)
                }
            case .reconnect:
                // Hosts of this cluster do not delay their attempts to connect.
                break
            case .answer(let frame, let number):
                answer(frame, from: index, connections[Int(number)])
            case .reply(let response, let client):
                replies[client] = Self.recoded(response)
            case .answerListing(let response, let client):
                listings[client] = response
            case .answerCommit(let outcome, let request):
                commits[request] = outcome
            case .begin(let task):
                schedule(.event(.finish(task)), on: index, after: 0)
            case .observe(let observation):
                observations.append((index, observation))
            }
        }
        if let node = hosts[index].node, node.hasUncommitted, !hosts[index].isCommitting, !hosts[index].isDiskStuck {
            hosts[index].isCommitting = true
            let time = options.commitDelay.least + Int64(generator.below(options.commitDelay.spread))
            schedule(.commit, on: index, after: time)
        }
    }

    func ask(_ frame: Frame, from index: Int, to other: Int, lane: Int?) {
        let connection = Connection(opener: index, life: hosts[index].life, lane: lane)
        let number: UInt32
        if let known = connectionNumbers[connection] {
            number = known
        } else {
            number = UInt32(connections.count)
            connections.append(connection)
            connectionNumbers[connection] = number
        }
        transmit(.asked(frame, by: hosts[index].id, connection: number), from: index, to: other)
    }

    private func answer(_ frame: Frame, from index: Int, _ connection: Connection) {
        let opener = connection.opener
        guard hosts[opener].life == connection.life else { return }
        let event: NodeEvent =
            connection.lane.map { .answered(frame, by: hosts[index].id, lane: $0) } ?? .pushPullAnswered(frame)
        transmit(event, from: index, to: opener)
    }

    /// Returns the host that opened a connection.
    func opener(of connection: UInt32) -> Int { connections[Int(connection)].opener }

    private func delay() -> Int64 {
        options.delay.least + Int64(generator.below(options.delay.spread))
    }

    private func host(at address: GossipAddress) -> Int? {
        hosts.firstIndex { $0.address == address && $0.node != nil }
    }

    // MARK: - Clients

    /// Sends a request to a node without waiting. ``answer(to:)`` returns the response.
    func submit(_ request: Request, to index: Int) -> UInt64 {
        let client = nextClient
        nextClient += 1
        clients[client] = (index, hosts[index].life)
        deliver(.event(.request(Self.recoded(request), client: client)), to: index)
        return client
    }

    func answer(to client: UInt64) -> Response? { replies[client] }

    /// Has an operator plan changes at a node, and apply the plan there. Returns the number of the request, whose
    /// result will be in ``commits``.
    @discardableResult
    func apply(
        _ changes: [MembershipChange], through index: Int, accepting risks: Set<MembershipPlan.Risk> = []
    ) throws -> UInt64 {
        let node = try #require(hosts[index].node)
        return commit(PlanCommit(try node.plan(changes).token, accepting: risks), through: index)
    }

    /// Has an operator apply a plan at a node. Returns the same as ``apply(_:through:accepting:)``.
    func commit(_ order: PlanCommit, through index: Int) -> UInt64 {
        let request = nextClient
        nextClient += 1
        deliver(.event(.commit(order, request: request)), to: index)
        return request
    }

    /// Returns whether the node that got the client's request has stopped since, so that there will be no response.
    func isGone(_ client: UInt64) -> Bool {
        clients[client].map { hosts[$0.host].life != $0.life } ?? true
    }

    // MARK: - The trace

    private func note(_ event: NodeEvent, _ index: Int) {
        switch event {
        case .datagram(let bytes, _): note(3, index, bytes)
        case .asked(let frame, _, _): note(4, index, frame.payload)
        case .answered(let frame, _, _): note(5, index, frame.payload)
        case .pushPullAnswered(let frame): note(6, index, frame.payload)
        case .notSent(let frame, _, _): note(7, index, frame.payload)
        case .reached: note(8, index)
        case .lost: note(9, index)
        case .contacted: note(13, index)
        case .start: note(10, index)
        case .finish: note(12, index)
        case .request(let request, _): note(11, index, request.key)
        case .commit: note(14, index)
        case .repair: note(15, index)
        case .list: note(16, index)
        }
    }

    private func note(_ kind: UInt8, _ index: Int, _ bytes: ByteBuffer = ByteBuffer()) {
        eventCount += 1
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(trace, now.nanoseconds, UInt64(index), kind)
        buffer.writeImmutableBuffer(bytes)
        trace = Murmur3.hash128(buffer).0
    }
}
