import ConnectionAdmission
import Gossip
import NIOCore
import StateMachines

/// Passes the traffic and the timers of a ``GossipNode`` to its state machine, and carries out the effects. It is only
/// used on the event loop of the socket.
final class GossipDriver {
    private struct Waiter {
        let condition: (GossipDriver) -> Bool
        let signal: AsyncStream<Never>.Continuation
    }

    let sockets: GossipSockets
    private(set) var seeds: SeedList
    private var machine: SWIM
    private let log: EventLog
    private let patience: TimeAmount
    private var timer: (due: Instant, task: Scheduled<Void>)?
    /// The timers after which unreachable members are forgotten.
    private var obituaries: [NodeID: Scheduled<Void>] = [:]
    /// The members and seeds with which an exchange is under way.
    private var asked: Set<GossipAddress> = []
    private var waiters: [Int: Waiter] = [:]
    private var waitCount: Int = 0

    /// Starts to join the seeds.
    init(_ machine: SWIM, on sockets: GossipSockets, seeds: SeedList, log: EventLog, forgettingAfter: Duration) {
        self.machine = machine
        self.sockets = sockets
        self.seeds = seeds
        self.log = log
        patience = TimeAmount(min(forgettingAfter, .seconds(1 << 31)))
        sockets.driver.value = self
        // The state machine never asks this one.
        self.seeds.note([.itself], of: machine.own.address)
        handle(.join(seeds: seeds.addresses))
    }

    var isTakingPart: Bool { machine.isTakingPart }

    var members: [GossipMember] {
        (machine.members + [machine.own]).filter { $0.status == .alive || $0.status == .suspect }.sorted {
            $0.id < $1.id
        }
    }

    private var loop: any EventLoop { sockets.driver.eventLoop }

    func receive(_ datagram: GossipDatagram, from sender: GossipAddress) {
        handle(.received(datagram, from: sender))
        // The sender probes an earlier member at this address. A first member that restarts has no other way back.
        if case .ping(_, _, let target, _) = datagram.message, target != machine.own.id, asked.isEmpty,
            machine.isTakingPart, members.count == 1, datagram.cluster == machine.state.cluster
        {
            exchange(machine.state, with: sender)
        }
    }

    /// Returns the answer to a peer's state. Another group learns only that it is one.
    func answer(_ theirs: GossipState) -> GossipState? {
        guard machine.isTakingPart else { return nil }
        handle(.pushPullRequested(theirs, PushPullID(rawValue: 0)))
        let ours: GossipState = machine.state
        return theirs.cluster == ours.cluster ? ours : GossipState(cluster: ours.cluster, sender: .zero, members: [])
    }

    /// Passes an event, or with `nil` the time, and carries out what follows.
    func handle(_ event: GossipEvent?) {
        let now = Instant(loop.now)
        var effects = Effects<GossipEffect>()
        if let event {
            machine.receive(event, at: now, into: &effects)
        } else {
            machine.expire(at: now, into: &effects)
        }
        for effect in effects.takeAll() {
            switch effect {
            case .send(let datagram, let address): sockets.datagrams.send(datagram, to: address)
            case .pushPull(let state, let address): exchange(state, with: address)
            case .persistIncarnation(let incarnation): handle(.incarnationPersisted(incarnation))
            case .observe(let observation): report(observation)
            case .call, .answerPushPull, .refusePushPull: break
            }
        }
        armTimer(at: now)
        wakeWaiters()
    }

    /// Returns once a condition holds, the time is up, or the task is cancelled.
    func wait(
        within timeout: Duration?, isolation: isolated (any Actor)? = #isolation,
        until condition: @escaping (GossipDriver) -> Bool
    ) async {
        let (end, signal) = AsyncStream<Never>.makeStream()
        let timer: Scheduled<Void>? = timeout.map {
            loop.scheduleTask(in: TimeAmount(min($0, .seconds(1 << 31)))) { signal.finish() }
        }
        waitCount += 1
        let number: Int = waitCount
        waiters[number] = Waiter(condition: condition, signal: signal)
        wakeWaiters()
        for await _ in end {}
        timer?.cancel()
        waiters[number] = nil
    }

    private func wakeWaiters() {
        for waiter in waiters.values where waiter.condition(self) { waiter.signal.finish() }
    }

    private func exchange(_ state: GossipState, with address: GossipAddress) {
        guard asked.insert(address).inserted else { return }
        let seed: Endpoint? = seeds.endpoint(for: address)
        // The state machine cannot tell which members are behind a name.
        let isName: Bool = seed != nil && seed != address.endpoint
        let known: Set<Endpoint> =
            isName ? Set(machine.members.filter { $0.status == .alive }.map(\.address.endpoint)) : []
        Task { [sockets, place = seeds.place] in
            let findings: [SeedList.Finding] =
                if let seed { await sockets.ask(seed: seed, with: state, from: place, known: known) } else {
                    [await sockets.exchange(state, with: address.endpoint)]
                }
            sockets.driver.eventLoop.execute { sockets.driver.value?.endExchange(with: address, findings) }
        }
    }

    private func endExchange(with address: GossipAddress, _ findings: [SeedList.Finding]) {
        asked.remove(address)
        seeds.note(findings, of: address)
        wakeWaiters()
    }

    private func report(_ observation: GossipObservation) {
        log.append(observation)
        switch observation {
        case .joined(let member) where member.address == machine.own.address,
            .unreachable(let member) where member.address == machine.own.address:
            // An earlier process had this address, so that member has certainly ended.
            handle(.forget(member.id))
        case .unreachable(let member):
            let obituary: Scheduled<Void> = loop.assumeIsolated().scheduleTask(in: patience) { [self] in
                if machine.status(of: member.id) == .unreachable { handle(.forget(member.id)) }
            }
            obituaries.updateValue(obituary, forKey: member.id)?.cancel()
        case .alive(let member), .left(let member): obituaries.removeValue(forKey: member.id)?.cancel()
        case .dropped(let id): obituaries.removeValue(forKey: id)?.cancel()
        case .departed: for obituary in obituaries.values { obituary.cancel() }
        default: break
        }
    }

    private func armTimer(at now: Instant) {
        guard machine.nextDeadline != timer?.due else { return }
        timer.take()?.task.cancel()
        guard let due = machine.nextDeadline else { return }
        let delay: TimeAmount = .nanoseconds(min(now.nanoseconds(to: due), .max / 4))
        let task: Scheduled<Void> = loop.assumeIsolated().scheduleTask(in: delay) { [self] in
            timer = nil
            handle(nil)
        }
        timer = (due, task)
    }
}
