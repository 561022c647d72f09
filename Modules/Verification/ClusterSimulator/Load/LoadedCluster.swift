import Causality
import Coordinator
import Gossip
import Histories
import LoadControl
import SimulatedNode
import StateMachines
import VirtualTime

/// Three nodes on limited machines, each behind an `AdmissionQueue`, and the connections of their clients.
final class LoadedCluster {
    /// What a connection sends: puts, each as soon as it has room, until its load ends.
    struct Habit {
        var valueBytes: Int = 100
        var depth: Int = 1
        var keyCount: UInt64 = 1000
        var principal: UInt64 = 0
        /// The nanoseconds between a response and the next request.
        var pause: Int64 = 200_000
        /// For how many nanoseconds the machine of these clients stalls, twice a second.
        var stall: Int64 = 0

        /// Returns when a client goes on that is due at a time.
        func resumption(at time: Int64) -> Int64 { max(time, time - time % 500_000_000 + stall) }
    }

    /// What has become of the requests of some connections.
    final class Tally {
        var latencies: [Int64] = []
        var refused: Int = 0
        var failed: Int = 0
    }

    private final class Connection {
        let habit: Habit
        let host: Int
        let id: SlotID
        let value: ByteBuffer
        let tally: Tally
        var outstanding: Int = 0
        var hasShare: Bool = false
        var resumesAt: Int64 = 0
        var isEnded: Bool = false

        init(_ habit: Habit, at host: Int, id: SlotID, value: ByteBuffer, tally: Tally) {
            (self.habit, self.host, self.id, self.value, self.tally) = (habit, host, id, value, tally)
        }
    }

    private struct Call {
        let connection: Int
        let began: Int64
        var isBodyUnread: Bool
        var ticket: Ticket?
    }

    private static let timeout: Int64 = RequestOptions.standardTimeout.nanoseconds

    let world: World
    /// Whether a node has taken a member for anything but alive.
    private(set) var hasSuspected: Bool = false
    private var queues: [AdmissionQueue]
    private var effects: [AdmissionQueue.Effect] = []
    private var connections: [Connection] = []
    /// By their numbers, and those that wait by their tickets. Only looked up, never iterated.
    private var calls: [Int: Call] = [:]
    private var waiting: [[UInt64: Int]]
    private var lastCall: Int = 0

    /// Takes over a cluster that is at rest.
    init(_ world: World, costs: (event: Int64, byte: Int64, diskByte: Int64)) {
        self.world = world
        queues = world.hosts.map { _ in AdmissionQueue(eventLoops: 1, byteLimit: 64 << 20) }
        waiting = world.hosts.map { _ in [:] }
        for host in world.hosts { host.machine = LimitedMachine(costs: costs) }
        world.after(0, .check)
    }

    /// The nanoseconds that all processors have worked.
    var busyTime: Int64 { world.hosts.reduce(0) { $0 + ($1.machine?.busyTime ?? 0) } }

    /// Opens connections, at each host in turn.
    func connect(_ count: Int, _ habit: Habit) -> Tally {
        let (tally, value) = (Tally(), ByteBuffer(repeating: 7, count: habit.valueBytes))
        for _ in 0..<count {
            let host: Int = connections.count % queues.count
            world.after(Int64(world.generator.below(1_000_000)), .turn(client: connections.count))
            connections.append(Connection(habit, at: host, id: queues[host].open(), value: value, tally: tally))
        }
        return tally
    }

    /// Lets no connection send further requests. Their responses are still counted.
    func endLoad() {
        for connection in connections { connection.isEnded = true }
    }

    func run(for milliseconds: Int64) {
        let end: Int64 = world.now + milliseconds * FaultInjector.millisecond
        while let next = world.schedule.popFirst(until: end) {
            world.now = max(world.now, next.time)
            switch next.event {
            case .cluster(let event): world.handleClusterEvent(event)
            case .client(.reply(let number, let response)): finish(number, with: response)
            case .client(.turn(let index)): send(on: index)
            case .check: tick()
            case .client, .fault, .remedy: break
            }
            for host in world.hosts { reportTurns(of: host) }
        }
        world.now = end
    }

    private func reportTurns(of host: SimulatedHost) {
        func end(_ turn: Turn, lasting time: Int64) {
            queues[host.index].end(turn, lasting: time, at: world.instant, into: &effects)
            carryOutEffects(at: host.index)
        }
        if !host.isCommitting, let (byteCount, time) = host.machine?.commit.take() {
            end(.disk(byteCount: byteCount), lasting: time)
        }
        guard let (time, nodes) = host.machine?.endedTurn.take() else { return }
        var answers = PeerAnswers()
        for node in nodes {
            answers.count(isCongested: world.directory.hostOfNode[node].map { queues[$0].isCongested } ?? false)
        }
        end(.eventLoop(answers), lasting: time)
    }

    private func tick() {
        for host in queues.indices {
            if world.hosts.contains(where: { world.hosts[host].node?.gossipStatus(of: $0.id) ?? .alive != .alive }) {
                hasSuspected = true
            }
            // A timer does not fire during a turn.
            guard !world.hosts[host].hasBacklog else { continue }
            queues[host].tick(at: world.instant, into: &effects)
            carryOutEffects(at: host)
        }
        world.after(AdmissionQueue.tickInterval.nanoseconds, .check)
    }

    private func send(on index: Int) {
        let connection: Connection = connections[index]
        while !connection.isEnded, connection.outstanding < connection.habit.depth, !connection.hasShare,
            connection.resumesAt <= world.now
        {
            addCalls(1, on: index)
            enter(lastCall, followers: connection.habit.depth - connection.outstanding)
        }
    }

    private func addCalls(_ count: Int, on index: Int) {
        let isLarge = connections[index].habit.valueBytes >= Demand.largeBodyBytes
        connections[index].outstanding += count
        for _ in 0..<count {
            lastCall += 1
            calls[lastCall] = Call(connection: index, began: world.now, isBodyUnread: isLarge)
        }
    }

    /// Enters a call. Those of its `followers` that share its ticket become the calls with the next numbers.
    private func enter(_ number: Int, followers: Int = 0) {
        guard let call = calls[number] else { return }
        let connection: Connection = connections[call.connection]
        var demand = Demand(
            call.isBodyUnread ? .body : .write, byteCount: connection.habit.valueBytes,
            principal: connection.habit.principal, patience: Self.timeout / 2)
        demand.count += followers
        switch queues[connection.host].enter(demand, from: connection.id, at: world.instant) {
        case .begin(let ticket):
            addCalls(ticket.count - 1, on: call.connection)
            carryOut(.begin(ticket), from: number)
        case .wait(let ticket, let hasShare):
            addCalls(ticket.count - 1, on: call.connection)
            (waiting[connection.host][ticket.number], connection.hasShare) = (number, hasShare)
        case .refuse:
            finish(number, with: .failed(.busy(retryAfterMilliseconds: AdmissionQueue.retryAfterMilliseconds)))
        }
    }

    private func carryOutEffects(at host: Int) {
        for effect in exchange(&effects, with: []) {
            guard let number = waiting[host].removeValue(forKey: effect.ticket.number), let call = calls[number] else {
                continue
            }
            connections[call.connection].hasShare = false
            carryOut(effect, from: number)
        }
    }

    private func carryOut(_ effect: AdmissionQueue.Effect, from first: Int) {
        for number in first..<first + effect.ticket.count {
            switch effect {
            case .begin(let ticket): begin(number, with: ticket)
            case .refuse:
                finish(number, with: .failed(.busy(retryAfterMilliseconds: AdmissionQueue.retryAfterMilliseconds)))
            }
        }
    }

    private func begin(_ number: Int, with ticket: Ticket) {
        guard let call = calls[number] else { return }
        guard !call.isBodyUnread else {
            calls[number]?.isBodyUnread = false
            return enter(number)
        }
        calls[number]?.ticket = ticket
        let connection: Connection = connections[call.connection]
        let put = PutRequest(
            key: ByteBuffer(string: "load-\(world.generator.below(connection.habit.keyCount))"),
            content: .value(connection.value, contentType: ""),
            options: RequestOptions(timeout: Self.timeout - (world.now - ticket.arrival.nanoseconds)))
        world.submit(.put(put), operation: number, to: connection.host)
    }

    private func finish(_ number: Int, with response: KeyResponse) {
        guard let call = calls.removeValue(forKey: number) else { return }
        let connection: Connection = connections[call.connection]
        if let ticket = call.ticket { queues[connection.host].leave(ticket, valueBytes: 0, at: world.instant) }
        connection.outstanding -= 1
        var pause: Int64 = connection.habit.pause
        switch response {
        case .written:
            connection.tally.latencies.append(world.now - call.began)
        case .failed(.busy(let milliseconds)):
            connection.tally.refused += 1
            pause += Int64(milliseconds) * FaultInjector.millisecond
            connection.resumesAt = world.now + pause
        default:
            connection.tally.failed += 1
        }
        world.after(connection.habit.resumption(at: world.now + pause) - world.now, .turn(client: call.connection))
    }
}
