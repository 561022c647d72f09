import Causality
import Consensus
import Coordinator
import Hashing
import Histories
import RPCFraming
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The clients of atomic operations, in runs with ``RunOptions/isAtomic``, and their way into the world.
final class AtomicClients: ClusterUnderTest {
    /// The numbers that the world and ``Omissions`` have for the first client and the first request.
    static let firstClient = 100
    static let firstRequest = 1 << 40

    var workload: AtomicWorkload
    var checker = AtomicChecker()
    /// Draws the duels.
    var generator: SeededGenerator
    /// The keys whose last operation was a delete.
    var deleted: [Int] = []
    /// A duel begins in one of this many seconds.
    let duelRarity: UInt64
    /// The requests that were sent as programs, and have no response yet. Only looked up, never iterated.
    private var programs: Set<Int> = []
    private var votes = VoteChecker()
    private let world: World
    private let side: ClientSide

    init(_ options: RunOptions, in world: World) {
        (self.world, side) = (world, ClientSide(of: world))
        generator = SeededGenerator(seed: options.seed ^ 0xa70_41c)
        duelRarity = 1 << generator.below(3)
        // With few keys, their operations meet more often.
        let all = AtomicKey.Model.allCases + [.lock, .mixed]
        let models = [all, all, [.mixed, .mixed], [.lock, .log, .swap]][Int(generator.below(4))]
        let omissions = options.omissions
        workload = AtomicWorkload(
            clients: 3 + Int(generator.below(6)), models: models,
            sendsWeakForms: true, seed: generator.next()
        ) { client, turn in omissions.contains(turn, of: .client(AtomicClients.firstClient + client)) }
    }

    var now: Int64 { world.now }
    var running: [Int] { side.running }
    func life(of node: Int) -> UInt32 { world.life(of: node) }

    func submit(_ request: KeyRequest, operation: Int, to node: Int) {
        var request = request
        if operation.isMultiple(of: 3), let program = SimulatedProgram.request(like: request) {
            request = program
            programs.insert(operation)
        }
        side.submit(request, operation: Self.firstRequest + operation, to: node)
    }

    /// Records the response to a request of the workload.
    func receive(_ response: KeyResponse, to request: Int) {
        let isOfProgram = programs.remove(request) != nil
        workload.handle(isOfProgram ? SimulatedProgram.response(like: response) : response, to: request, in: self)
    }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
        switch timer {
        case .turn(let client): world.after(nanoseconds, .turn(client: Self.firstClient + client))
        case .giveUp(let request): world.after(nanoseconds, .giveUp(operation: Self.firstRequest + request))
        }
    }

    /// The turns of each client.
    var parts: [(source: Omissions.Source, count: Int)] {
        workload.turns.enumerated().map { (.client(Self.firstClient + $0), $1) }
    }

    /// Checks the message of a proposer, if an event brings one.
    func checkVote(in event: WorldEvent) -> Violation? {
        guard checker.end == .max, case .cluster(.frame(.node(.asked(let frame, _, _)), _, _, _, _)) = event,
            frame.kind == .consensus
        else { return nil }
        var payload = frame.payload
        return (try? Exchange(decoding: &payload)).flatMap { votes.check($0) }
    }

    /// Checks a record that a host reaps, if its key is one of theirs.
    func checkReaping(of object: Object, _ key: ByteBuffer, at host: SimulatedHost) -> Violation? {
        guard checker.end == .max, Self.owns(key) || ClosedKeys.contains(key),
            let generation = host.node?.reader.generation
        else { return nil }
        let wall = UInt64(World.firstWall + now / 1_000_000 + ClusterClock.tolerance)
        return votes.checkReaping(of: object, key, in: generation, at: checker.tolerance == nil ? .max : wall)
    }

    /// Whether a key is one of theirs.
    static func owns(_ key: ByteBuffer) -> Bool { key.readableBytesView.starts(with: AtomicKey.prefix.utf8) }
}

/// The events, faults and checks of runs with atomic operations.
extension Simulation {
    /// Lets the clients of atomic operations and their checker follow the state of the run.
    func keepInStep(_ atomic: AtomicClients) {
        noteEndOfPromises(in: &atomic.checker)
        (atomic.workload.isStopped, atomic.workload.slowdown) = (
            workload.isStopped || world.now - Self.recoveryTime >= faultsEnded, workload.slowdown
        )
    }

    /// Handles an event if it is for the clients of atomic operations, and returns whether it was.
    func handle(_ event: ClientEvent, for atomic: AtomicClients) throws(Violation) -> Bool {
        switch event {
        case .turn(let client) where client >= AtomicClients.firstClient:
            atomic.workload.handle(.turn(client: client - AtomicClients.firstClient), in: atomic)
        case .reply(let number, let response) where number >= AtomicClients.firstRequest:
            world.evidence.clockReadings[number] = nil
            atomic.receive(response, to: number - AtomicClients.firstRequest)
        case .giveUp(let number) where number >= AtomicClients.firstRequest:
            let (call, key) = atomic.workload.call(number - AtomicClients.firstRequest)
            atomic.workload.handle(.giveUp(operation: number - AtomicClients.firstRequest), in: atomic)
            guard call.outcome == .pending else { break }
            try checkSilence(
                of: world.hosts[call.node], call.life, since: call.began, key: atomic.workload.keys[key].name)
        default:
            return false
        }
        return true
    }

    /// Notes when a run leaves the conditions under which atomic operations promise something.
    private func noteEndOfPromises(in checker: inout AtomicChecker) {
        // One lost or restored disk is tolerated. A clone and a removed node vote beside those that have replaced them.
        if world.directory.hasClones || injector.hasRemovedRunningMember || injector.disksLost > 1 {
            checker.end = min(checker.end, world.now)
        }
        checker.endOfPlainWrites = min(checker.endOfPlainWrites, losses.firstLoss, losses.firstLapse)
        if injector.options[.clock] > 0 { (checker.tolerance, checker.endOfPlainWrites) = (nil, 0) }
    }

    /// Sometimes cuts the first owner of a key off from some nodes, which then choose another coordinator. Both
    /// coordinators still reach the last owner. Call it once a second.
    func provokeDuel(_ atomic: AtomicClients) {
        guard !injector.isOver, !injector.isResting, injector.options[.partition] + injector.options[.clogging] > 0,
            atomic.generator.chance(1, in: atomic.duelRarity * UInt64(workload.slowdown)), let ring = world.mergedRing
        else { return }
        let current = atomic.workload.current
        let key = atomic.workload.keys[current[Int(atomic.generator.below(UInt64(current.count)))]]
        let owners = ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: key.key)))
            .compactMap { world.directory.hostOfNode[$0] }
        guard owners.count > 2 else { return }
        let others = world.hosts.indices.filter {
            $0 == owners[1] || !owners.contains($0) && atomic.generator.chance(1, in: 2)
        }
        let isInbound = atomic.generator.chance(1, in: 2)
        let pairs = others.map { isInbound ? World.pair($0, owners[0]) : World.pair(owners[0], $0) }
        let time = atomic.generator.logUniform(100 * FaultInjector.millisecond...8 * FaultInjector.second)
        world.report(
            "packets \(isInbound ? "to" : "from") host \(owners[0]) are blocked for hosts \(others) for "
                + "\(Duration.nanoseconds(time))")
        world.network.block(pairs)
        world.after(time, .remedy(.unblock(pairs)))
    }

    /// Gives each key a last operation, which deletes all but the counters, and checks the calls so far.
    func finishAtomicKeys() throws(Violation) {
        guard let atomic else { return }
        try checkAtomicCalls()
        for (index, key) in atomic.workload.keys.enumerated() {
            let change: AtomicOperation.Change = key.model == .counter ? .increment(1) : .delete
            let operation = AtomicOperation(change, returning: change == .delete ? .oldValue : .result)
            if try insist(on: .atomic(operation), for: index, atomic), change == .delete {
                atomic.deleted.append(index)
            }
        }
    }

    /// Reads each key from all of its owners, which repairs their copies.
    func readAtomicKeys() throws(Violation) {
        guard let atomic else { return }
        for index in atomic.workload.keys.indices { try insist(on: .strictRead(.all), for: index, atomic) }
    }

    /// Checks that the deleted keys have left no record. Call it when all tombstones are reaped.
    func checkAtomicKeysAreGone() throws(Violation) {
        guard let atomic, let ring = world.mergedRing else { return }
        for key in atomic.deleted.map({ atomic.workload.keys[$0] })
        where key.isLastWriteFinal && atomic.checker.end == .max {
            let token = ring.tokenSpace.token(of: key.key).value
            for host in world.hosts where (try? host.node?.reader.intact(token: token, key: key.key)) != nil {
                throw key.violation(.tombstonesAreReaped, "host \(host.index) has a record of a deleted key", calls: [])
            }
        }
    }

    /// Judges all calls so far.
    func checkAtomicCalls() throws(Violation) {
        guard let atomic else { return }
        // A store with a short queue refuses requests in a burst, and short generations interrupt them.
        atomic.checker.isHealthy =
            injector.options.kinds.isEmpty && world.options.storeLimits == nil
            && (!options.isReaping || world.options.hasLongGenerations)
        for key in atomic.workload.keys {
            try endRun(
                if: atomic.checker.check(key) ?? (atomic.checker.isHealthy ? atomic.checker.checkSuccess(key) : nil))
        }
    }

    /// Sends a request to one node after another. Returns whether it was done, as it must be unless the key is lost.
    @discardableResult
    private func insist(on kind: AtomicCall.Kind, for index: Int, _ atomic: AtomicClients) throws(Violation) -> Bool {
        // Without members at the site of the clients, there are no local writes either.
        let running: [Int] = atomic.running.isEmpty ? world.running : atomic.running
        for attempt in 0...max(running.count, 4) {
            let node = running[(index + attempt) % running.count]
            let request = atomic.workload.send(kind, for: index, to: node, in: atomic)
            try run(for: AtomicWorkload.timeout + FaultInjector.second) { _ in atomic.workload.isIdle }
            if atomic.workload.call(request).call.outcome == .done { return true }
        }
        let key = atomic.workload.keys[index]
        guard isLost(key.key) else {
            throw key.violation(.goodput, "a key takes no request after the faults", calls: [key.calls.count - 1])
        }
        return false
    }
}
