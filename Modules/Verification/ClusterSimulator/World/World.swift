import Causality
import Coordinator
import Gossip
import Hashing
import Histories
import KeyQueries
import NodeControl
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualTime

/// The hosts with their disks and clocks, and the network between them. It runs production nodes in one thread and in
/// simulated time.
///
/// The seed and the method calls determine everything that happens: all events come from ``schedule``, and all random
/// numbers from seeded generators.
final class World {
    static let cluster = "simulated"
    /// The maximum number of hosts of a run with faults, including those that join during it.
    static let hostLimit = 16
    /// The maximum number of hosts of any world.
    static let pairStride: Int = 128
    /// The time on the wall clocks at the beginning, in milliseconds since 1970.
    static let firstWall: Int64 = 1_700_000_000_000

    private(set) var options: WorldOptions
    let ring: RingConfiguration
    var schedule = Schedule<Int64, WorldEvent>()
    /// Nanoseconds since the beginning.
    var now: Int64 = 0
    var hosts: [SimulatedHost] = []
    var directory = HostDirectory()
    var generator: SeededGenerator
    private(set) lazy var network = Network(in: self)
    private(set) lazy var connections = Connections(in: self)
    /// Exists while the fault `replay` is on, in runs with reaping.
    var lateCopies: LateCopies?
    var marks = Marks()
    let evidence = Evidence()
    var trace = Trace()
    /// The processes that ended during the current event, by host and life. The event loop schedules their restarts.
    var ended: [(host: Int, life: UInt32)] = []
    /// Until when clients send ten times as many requests.
    var overloadedUntil: Int64 = 0
    /// The last result of ``mergedRing``.
    var lastMergedRing: HashRing?
    /// Sees the effects of each event of a node, before they are carried out.
    var observer: ((SimulatedHost, [NodeEffect]) -> Void)?

    /// What the nodes run groups with, if they do.
    var groups: HostedGroups.Configuration?

    private var effects = Effects<NodeEffect>()

    init(options: WorldOptions, seed: UInt64) {
        self.options = options
        ring = options.ring
        generator = SeededGenerator(seed: seed)
    }

    /// The current time.
    var instant: Instant { Instant(nanoseconds: now) }

    /// The indices of the hosts with a running node.
    var running: [Int] { hosts.indices.filter { hosts[$0].node != nil } }

    /// Returns how often the node of a host has ended.
    func life(of node: Int) -> UInt32 { hosts[node].life }

    static func pair(_ from: Int, _ to: Int) -> Int { from * pairStride + to }

    var pairCount: Int { options.hostLimit * Self.pairStride }

    /// Schedules an event after some nanoseconds.
    func after(_ nanoseconds: Int64, _ event: consuming WorldEvent) {
        schedule.insert(event, at: now + max(nanoseconds, 0))
    }

    func after(_ nanoseconds: Int64, _ event: consuming ClusterEvent) { after(nanoseconds, WorldEvent.cluster(event)) }

    func after(_ nanoseconds: Int64, _ event: consuming ClientEvent) { after(nanoseconds, WorldEvent.client(event)) }

    /// Schedules an event of the cluster for a time.
    func insert(_ event: consuming ClusterEvent, at time: Int64) { schedule.insert(.cluster(event), at: time) }

    /// Records a fault or its end.
    func report(_ what: String) {
        trace.report(what, at: now)
    }

    /// Draws a duration on a logarithmic scale.
    func logUniform(_ range: ClosedRange<Int64>) -> Int64 {
        generator.logUniform(range)
    }

    // MARK: - Events of hosts

    /// Handles an event of a host or of the network.
    func handleClusterEvent(_ event: consuming ClusterEvent) {
        switch consume event {
        case .host(let event, let host, let life):
            deliver(event, to: hosts[Int(host)], life: life)
        case .frame(let event, let host, let life, let link, let version):
            guard connections.links[Int(link)].version == version else { return }
            deliver(event, to: hosts[Int(host)], life: life)
        case .replay(let event, let port):
            network.replay(event, at: port)
        case .wake(let host):
            wake(index: Int(host))
        case .notice(let link, let version):
            connections.notice(link: Int(link), version: version)
        case .connect(let link, let version):
            connections.connect(link: Int(link), version: version)
        }
    }

    /// Lets a host handle an event, now or when it is no longer busy. Drops the event if its process has ended.
    func deliver(_ event: consuming HostEvent, to host: SimulatedHost, life: UInt32) {
        guard host.life == life, host.node != nil else { return }
        guard host.busyUntil <= now, !host.hasBacklog else {
            host.backlog.append(event)
            host.lastBusy = max(host.busyUntil, now)
            wake(host)
            return
        }
        runOnNode(event, at: host)
    }

    /// Lets a host that was busy continue with the events that wait.
    func wake(index: Int) {
        let host = hosts[index]
        host.isWakeScheduled = false
        guard host.node != nil else { return }
        while host.busyUntil <= now, let event = host.popBacklog() {
            runOnNode(event, at: host)
        }
        if host.hasBacklog {
            wake(host)
        }
    }

    private func wake(_ host: SimulatedHost) {
        guard !host.isWakeScheduled else { return }
        host.isWakeScheduled = true
        insert(.wake(host: Int32(host.index)), at: max(host.busyUntil, now))
    }

    /// Passes an event to the node of a host that is not busy, and carries out its effects.
    private func runOnNode(_ event: consuming HostEvent, at host: SimulatedHost) {
        guard let node = host.node else { return }
        if case .timer(let version) = event {
            guard version == host.timerVersion else { return }
            host.timer = .max
            guard let deadline = node.nextDeadline, deadline.nanoseconds <= now else {
                armTimer(of: host, node)
                return
            }
        }
        trace.eventCount += 1
        setWall(of: node, host)
        if host.eventCost > 0 {
            host.busyUntil = now + host.eventCost
        } else if let machine = host.machine {
            host.busyUntil = now + machine.work(on: event, before: host.backlog.count - host.backlogStart)
        }
        switch consume event {
        case .timer:
            trace.note(1, at: host, now)
            node.expire(at: instant, into: &effects)
        case .commit:
            trace.note(2, at: host, now)
            host.isCommitting = false
            if let failure = node.commit(at: instant, into: &effects) {
                marks.count(.failedCommit)
                host.failure = failure
            }
        case .request(let request, let number):
            trace.note(11, at: host, now, request.key)
            trace.printer?("\(instant) host \(host.index) < \(request), of client \(number)")
            node.receive(.request(request, client: UInt64(number)), at: instant, into: &effects)
        case .query(let query, let number):
            trace.note(17, at: host, now, query.prefix)
            trace.printer?("\(instant) host \(host.index) < \(query)")
            node.serve(query, client: UInt64(number), at: instant, into: &effects)
        case .group(let event):
            trace.note(18, at: host, now)
            trace.printer?("\(instant) host \(host.index) < \(event)")
            node.groups?.serve(event, at: instant, into: &effects)
        case .loss(let action):
            trace.note(20, at: host, now)
            node.handle(loss: action, at: instant, into: &effects)
        case .role(let role):
            trace.note(19, at: host, now)
            node.advance(to: role, at: instant, into: &effects)
        case .node(let event):
            trace.note(event, at: host, now)
            lateCopies?.note(event, at: host)
            node.receive(event, at: instant, into: &effects)
        }
        if host.diskFaults.hasLostPower {
            // The effects of the event are lost.
            _ = effects.takeAll()
            marks.count(.powerCutInCommit)
            end(host, by: .powerCut)
            return
        }
        carryOutEffects(of: host, node)
    }

    private func carryOutEffects(of host: SimulatedHost, _ node: SingleThreadedNode) {
        evidence.record(stepOf: node, at: now)
        if let observer {
            let all = effects.takeAll()
            observer(host, all)
            for effect in all { effects.emit(effect) }
        }
        effects.drain { effect in
            // After a crash at an effect, only the effects before it have happened.
            if let left = host.effectsUntilCrash {
                guard left > 0 else { return }
                host.effectsUntilCrash = left - 1
            }
            carryOut(effect, of: host)
        }
        if host.effectsUntilCrash == 0 {
            marks.count(.crashAtEffect)
            end(host, by: host.isCrashPowerCut ? .powerCut : .kill)
            return
        }
        for (answer, number) in node.takeQueryAnswers() {
            trace.printer?("\(instant) host \(host.index) > \(answer)")
            after(clientDelay(), .queried(number: Int(number), answer))
        }
        for (outcome, number) in node.groups?.takeOutcomes() ?? [] {
            after(clientDelay(), .groupOutcome(outcome, request: Int(number)))
        }
        armTimer(of: host, node)
        scheduleCommitIfNeeded(of: host, node)
    }

    /// Shortens the commits of stores that take only a few operations in each, until they manage 1,000 a second.
    func speedUpSmallCommits() {
        guard let operations = options.storeLimits?.commit else { return }
        options.commitDelay.spread = min(options.commitDelay.spread, UInt64(operations) * 2_000_000)
    }

    /// Schedules the commit of what a node has written. Until then, a crash loses those writes.
    private func scheduleCommitIfNeeded(of host: SimulatedHost, _ node: SingleThreadedNode) {
        guard !host.isCommitting, !host.isDiskStuck, node.hasUncommitted else { return }
        host.isCommitting = true
        var time = options.commitDelay.least + Int64(generator.below(options.commitDelay.spread))
        if let machine = host.machine {
            time += machine.costs.diskByte * Int64(node.store.batchByteCount)
            machine.commit = (node.store.batchByteCount, time)
        }
        after(time * host.commitFactor, .host(.commit, host: Int32(host.index), life: host.life))
    }

    /// Keeps one timer for each node in the schedule. If it is due too early, it is set again; if a deadline is
    /// earlier, it is replaced.
    private func armTimer(of host: SimulatedHost, _ node: SingleThreadedNode) {
        guard let deadline = node.nextDeadline else { return }
        let time = max(deadline.nanoseconds, now)
        guard time < host.timer else { return }
        host.timer = time
        host.timerVersion &+= 1
        insert(.host(.timer(version: host.timerVersion), host: Int32(host.index), life: host.life), at: time)
    }

    private func carryOut(_ effect: consuming NodeEffect, of host: SimulatedHost) {
        switch consume effect {
        case .send(let bytes, let address):
            network.send(bytes, from: host, to: address)
        case .ask(let frame, let node, let lane):
            connections.ask(frame, of: node, lane: lane, from: host)
        case .reconnect(let node):
            connections.reconnect(to: node, from: host)
        case .pushPull(let frame, let address):
            connections.pushPull(frame, from: host, to: address)
        case .answer(let frame, let connection):
            connections.answer(frame, over: Int(connection), from: host)
        case .reply(let response, let operation):
            evidence.recordClock(of: response, to: Int(operation), by: host, at: now)
            after(clientDelay(), .reply(operation: Int(operation), Self.recoded(response)))
        case .answerListing(let response, let request):
            after(clientDelay(), .listed(request: Int(request), response))
        case .answerCommit(let outcome, let request):
            // The operator looks at the membership, and tries again if nothing has changed.
            if case .outdated = outcome { marks.count(.outdatedPlan) }
            evidence.note(evidence.changes.check(outcome, of: request, at: host))
        case .begin(let task):
            begin(task, at: host)
        case .observe(let observation):
            marks.count(observation)
            var evictAfter = options.evictAfter
            if case .control(.evicted(let member)) = observation {
                report("host \(host.index) evicts \(member.name)")
                evictAfter = evictAfter.map { $0 * EvictionChecker.longestFactor(seenBy: host, among: hosts) }
            }
            evidence.record(observation, of: host, evictingAfter: evictAfter, at: now)
            trace.printer?("\(instant) host \(host.index): \(observation)")
        }
    }

    /// Schedules the end of a task within a node, after a random time.
    private func begin(_ task: NodeTask, at host: SimulatedHost) {
        var due = now
        switch task.queue {
        case .disk:
            due += logUniform(options.commitDelay.least...(options.commitDelay.least * 20)) * host.commitFactor
        case .shard:
            due += logUniform(1_000...10_000_000)
        case .reader:
            due += logUniform(50_000...100_000_000)
        }
        if task.queue != .reader {
            due = max(due, host.queues[task.queue] ?? 0)
            host.queues[task.queue] = due
        }
        insert(.host(.node(.finish(task)), host: Int32(host.index), life: host.life), at: due)
    }

    private func setWall(of node: SingleThreadedNode, _ host: SimulatedHost) {
        node.wall = wall(of: host)
    }

    /// Returns the time on a host's wall clock, in milliseconds since 1970.
    func wall(of host: SimulatedHost) -> UInt64 {
        let passed = now / 1_000_000
        return UInt64(max(Self.firstWall + passed + passed * host.wallDrift / 1_000_000 + host.wallSkew, 1))
    }

    // MARK: - Clients

    /// Sends a client's request to a node. The response arrives as ``ClientEvent/reply(operation:_:)``.
    func submit(_ request: KeyRequest, operation: Int, to index: Int) {
        let host = hosts[index]
        let event: HostEvent = .request(Self.recoded(request), number: operation)
        after(clientDelay(), .host(event, host: Int32(index), life: host.life))
    }

    /// Draws the delay between a client and a node. Faults of the network do not affect it.
    func clientDelay() -> Int64 {
        options.hasClientDelay ? options.packetDelay.least + Int64(generator.below(options.packetDelay.spread)) : 0
    }

    /// Encodes and decodes a request, as on its way from a client to a node, if the encoding can carry it.
    private static func recoded(_ request: KeyRequest) -> KeyRequest {
        // Only interfaces in the node's own process send these.
        if case .get(let get) = request, get.isStrictForRegisters { return request }
        if case .atomic(let command) = request, command.operation.needsVote { return request }
        var bytes = ByteBuffer()
        request.encode(into: &bytes)
        do {
            return try KeyRequest(decoding: &bytes)
        } catch {
            preconditionFailure("an encoded request cannot be decoded: \(error)")
        }
    }

    private static func recoded(_ response: KeyResponse) -> KeyResponse {
        // Its decoder needs the operation. The node that has forwarded one has decoded it.
        if case .returned = response { return response }
        var bytes = ByteBuffer()
        response.encode(into: &bytes)
        do {
            return try KeyResponse(decoding: &bytes)
        } catch {
            preconditionFailure("an encoded response cannot be decoded: \(error)")
        }
    }
}
