import Histories
import RowGroups
import StateMachines

/// The nodes that ``GroupClients`` use: those of a whole simulated cluster, or of a ``GroupDrill``.
protocol GroupCluster: AnyObject {
    var now: Int64 { get }
    /// The running nodes that have groups.
    var groupNodes: [Int] { get }
    func life(of node: Int) -> UInt32
    func send(_ event: GroupEvent, to node: Int)
    func scheduleGroupTurn(of client: Int, after nanoseconds: Int64)
}

/// Clients that change, read, wait for, back up and restore two groups. The second is often wiped and left alone, so
/// that its head is deleted and made again.
final class GroupClients {
    struct Request {
        let client: Int?
        let group: Int
        let node: Int
        let life: UInt32
        let began: Int64
        let start: GroupOrder.Start
        var outcome: GroupOutcome?
    }

    private struct Client {
        var request: Int?
        var group: Int = 0
        /// The next steps of a backup or a restore.
        var plan: [GroupProgram] = []
    }

    static let names: [ByteBuffer] = ["steady", "passing"].map(ByteBuffer.init(string:))

    let oracle: GroupOracle = GroupOracle()
    let limits: GroupLimits
    var isStopped: Bool = false
    var slowdown: Int64 = 1
    private(set) var requests: [Request] = []
    private var orders: [GroupOrder] = []
    private var clients: [Client]
    /// The requests whose programs go on with that of the next one. Never iterated.
    private var withSecondStep: Set<Int> = []
    /// The requests that have to outlast an outage. Never iterated.
    private var enduring: Set<Int> = []
    private var generator: SeededGenerator
    /// Until when nobody begins anything in the second group.
    private var restsUntil: Int64 = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed ^ 0x960_0b5)
        limits = Self.drawLimits(using: &generator)
        clients = Array(repeating: Client(), count: 3 + Int(generator.below(4)))
        orders = Self.names.map { _ in GroupOrder(of: oracle) }
    }

    /// The last requests, for the report of a violation.
    var story: [String] {
        requests.indices.suffix(40).map { number in
            let request: Request = requests[number]
            let outcome: String =
                switch request.outcome {
                case .done(let output): "\(oracle.run(of: output))"
                case let other?: "\(other)"
                case nil: "no outcome"
                }
            return "\(Instant(nanoseconds: request.began)) request \(number) for group \(request.group) at host "
                + "\(request.node), \(oracle.programs[number]): \(outcome)"
        }
    }

    func start(in cluster: some GroupCluster) {
        for client in clients.indices { cluster.scheduleGroupTurn(of: client, after: 0) }
    }

    /// Returns whether a request has no outcome, although its node is still running.
    func isPending(_ number: Int, in cluster: some GroupCluster) -> Bool {
        requests[number].outcome == nil && cluster.life(of: requests[number].node) == requests[number].life
    }

    func takeTurn(of index: Int, in cluster: some GroupCluster) {
        guard !isStopped else { return }
        cluster.scheduleGroupTurn(of: index, after: generator.logUniform(2_000_000...1_000_000_000) * slowdown)
        if let number = clients[index].request {
            guard !isPending(number, in: cluster) else {
                if generator.chance(1, in: 40) { withdraw(number, in: cluster) }
                return
            }
            clients[index] = Client()
        }
        guard let node = cluster.groupNodes.randomElement(using: &generator) else { return }
        if clients[index].plan.isEmpty {
            clients[index].group = cluster.now < restsUntil ? 0 : Int(generator.below(2))
            clients[index].plan = drawPlan(for: clients[index].group, at: cluster.now)
        }
        clients[index].request = send(
            clients[index].plan.removeFirst(), for: clients[index].group, to: node, in: cluster, of: index,
            patience: .nanoseconds(generator.logUniform(1_000_000...4_000_000_000)), endures: generator.chance(1, in: 2)
        )
    }

    func withdraw(_ number: Int, in cluster: some GroupCluster) {
        enduring.remove(number)
        let request = requests[number]
        cluster.send(.withdrawn(group: Self.names[request.group], client: UInt64(number)), to: request.node)
    }

    /// Sends a request, and returns its number. Only a take has the patience. One that `endures` waits as a command of
    /// the atomic port does.
    func send(
        _ program: GroupProgram, for group: Int, to node: Int, in cluster: some GroupCluster, of client: Int? = nil,
        patience: Duration = .zero, endures: Bool = false
    ) -> Int {
        let (number, isGuessWrong): (Int, Bool) = (requests.count, generator.chance(1, in: 10))
        var bytes: ByteBuffer = oracle.add(program)
        // A second step counts as the next request.
        if client != nil, group == 0, generator.chance(1, in: 4) {
            let steps: [GroupProgram] = [.give, .take, .read(seed: nil), .change(seed: generator.next())]
            bytes.writeImmutableBuffer(oracle.add(steps[Int(generator.below(4))]))
            withSecondStep.insert(number)
        }
        let delay: GroupRequest.Endurance = endures ? .busyRunner : .nothing
        var request: GroupRequest =
            switch program {
            case .read, .readPin, .snapshot(.hold), .snapshot(.endHold), .snapshot(.compare):
                GroupRequest(program: bytes, isRead: !isGuessWrong, outlasts: delay)
            case .take: GroupRequest(program: bytes, patience: patience, outlasts: endures ? .outage : .nothing)
            default: GroupRequest(program: bytes, isRead: isGuessWrong, outlasts: delay)
            }
        request.suitsAnyOwner = number % 4 != 0
        if request.outlasts == .outage { enduring.insert(number) }
        requests.append(
            Request(
                client: client, group: group, node: node, life: cluster.life(of: node), began: cluster.now,
                start: orders[group].start))
        if withSecondStep.contains(number) { requests.append(requests[number]) }
        cluster.send(.requested(request, group: Self.names[group], client: UInt64(number)), to: node)
        return number
    }

    /// Takes an outcome, and judges it.
    func receive(_ outcome: GroupOutcome, of number: Int) throws(Violation) {
        let request: Request = requests[number]
        guard request.outcome == nil else { throw Violation(.programsRunOnce, "request \(number) has two outcomes") }
        requests[number].outcome = outcome
        if let violation = oracle.violation { throw violation }
        if enduring.remove(number) != nil, outcome.failure?.kind == .unavailable {
            throw Violation(.delaysAreOutlasted, "request \(number) has stopped waiting: \(outcome)")
        }
        switch outcome {
        case .done(let output):
            let run: GroupOracle.Run = oracle.run(of: output)
            guard run.request == number else {
                throw Violation(.programsRunOnce, "request \(number) has another's output")
            }
            if let client = request.client, clients[client].request == number { goOn(client, after: run) }
            try orders[request.group].note(run, since: request.start)
        case .notApplied(let failure) where failure.kind == .damaged:
            throw Violation(.headsHaveTheirPages, "request \(number), \(oracle.programs[number]), lacks a page")
        case .notApplied(GroupOracle.incompleteDraft):
            throw Violation(.groupsAreLinearizable, "the draft of request \(number) has lost rows")
        case .notApplied:
            try orders[request.group].noteUnapplied(number)
        case .unknown(let failure) where failure.kind == .tooLarge:
            throw Violation(.programsRunOnce, "the output of request \(number) is lost")
        case .unknown:
            break
        }
        guard withSecondStep.contains(number) else { return }
        guard case .done(let output) = outcome else { return try receive(outcome, of: number + 1) }
        try receive(
            GroupOracle.secondStep(in: output).map { .done($0) } ?? .notApplied(GroupFailure(.busy, "left out")),
            of: number + 1)
    }

    func checkEnds() throws(Violation) {
        for order in orders { try order.checkEnds() }
    }

    /// Lets a client keep its plan. After any other outcome, it leaves its pin or draft to run out.
    private func goOn(_ client: Int, after run: GroupOracle.Run) {
        clients[client].request = nil
        guard case .pin(let id) = oracle.programs[run.request] else { return }
        clients[client].plan =
            Array(repeating: .readPin(id, expecting: oracle.rows(of: run.seen)), count: 3) + [.release(id)]
    }

    private func drawPlan(for group: Int, at now: Int64) -> [GroupProgram] {
        let number: UInt64 = generator.next()
        switch generator.below(43) {
        case 0:
            return [.pin(number)]
        case 1:
            let rows: ModelRows = ModelRows(values: ModelRows.numbers.map { _ in UInt32(generator.below(1000)) })
            return [
                .beginDraft(number), .fill(number, rows, 0..<32), .fill(number, rows, 32..<64), .install(number, rows),
            ]
        case 2..<5 where group == 1:
            restsUntil = now + Int64(generator.below(UInt64(2 * limits.leaseTicks))) * limits.tick.nanoseconds
            return [.wipe]
        case 2..<7: return [.read(seed: nil)]
        case 7..<14: return [.read(seed: number)]
        case 14..<18: return [.give]
        case 18..<22: return [.take]
        case 40:
            return [
                .snapshot(.pin(.reader, hold: nil)), .change(seed: number), .snapshot(.compare), .snapshot(.release),
            ]
        case 41, 42:
            let steps: [PinOracle.Step] = [
                .pin(.archive(term: 1), hold: generator.chance(1, in: 2) ? number : nil), .endHold(number), .compare,
            ]
            return steps.map(GroupProgram.snapshot)
        default: return [.change(seed: number)]
        }
    }

    /// Draws limits so small that each run flushes, splits, joins and sweeps.
    private static func drawLimits(using generator: inout SeededGenerator) -> GroupLimits {
        var limits: GroupLimits = GroupLimits()
        limits.headBytes = 32 << generator.below(3)
        limits.pageBytes = 96 << generator.below(3)
        limits.fanout = 3 + Int(generator.below(3))
        limits.stackPages = Int(generator.below(5))
        limits.gapRows = 1 + Int(generator.below(4))
        limits.cacheBytes = [0, 8 << 10, 1 << 20][Int(generator.below(3))]
        limits.leaseTicks = 10 << generator.below(3)
        limits.sweepTicks = 1 << generator.below(5)
        if generator.chance(1, in: 4) { limits.batchBytes = 1 }
        if generator.chance(1, in: 4) { limits.receiptBytes = 16 }
        if generator.chance(1, in: 4) { limits.sessions = 3 }
        limits.comparisonSteps = 1 << generator.below(7)
        // As in a real node, it is longer than the time after which an idle group is forgotten.
        limits.archiveLeaseTicks = 2 * (limits.leaseTicks + limits.sweepTicks) + 8
        if generator.chance(1, in: 4) { limits.archivePinBytes = 0 }
        return limits
    }
}
