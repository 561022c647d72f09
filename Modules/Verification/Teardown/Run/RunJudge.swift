import Causality
import Coordinator
import Histories
import StateMachines

/// The clients and the checkers of a run, driven by its events alone.
///
/// The same events give the same verdict, so a record is judged exactly as the run was. The checkers keep the whole
/// history: some hundred bytes for each request.
final class RunJudge {
    /// The least time after which a node passes over a silent coordinator, in nanoseconds.
    private static let coordinatorPatience: Int64 = 100_000_000
    /// How long it then goes on avoiding that node, with a margin.
    private static let avoidance: Int64 = 2_500_000_000

    private let cluster = EventCluster()
    private(set) var workload: Workload
    private(set) var atomic: AtomicJudge?
    private(set) var redis: RedisJudge
    private var answers = AnswerChecker()
    private let sites: SiteChecker?
    private var faults: Disturbances
    private var overdue = OverdueResponses()
    private var audit: Audit
    private let memoryLimit: Int
    /// When each phase began, in nanoseconds.
    private(set) var phases: [RunPhase: Int64] = [:]
    /// How many faults of each class have begun.
    private(set) var faultCounts: [FaultKind: Int] = [:]
    /// What happened to the cluster, for stories.
    private(set) var incidents: [(time: Int64, what: String)] = []
    private var disksLost = 0
    /// When a node may first have forgotten what it had acknowledged, and went on answering.
    private var firstLapse = Int64.max
    /// The same, or `nil` if there was no such node. From then on, strict reads are not checked.
    var lossTime: Int64? { firstLapse == .max ? nil : firstLapse }
    /// Whether a node may lack data that it has acknowledged.
    private var hasLoss = false
    /// Whether nodes may refuse requests because of their disks.
    private var hasDiskFault = false
    /// The first rule that was broken, with its story.
    private(set) var violation: Violation?

    /// Creates the judge of a run that begins.
    init(_ run: RunDescription) {
        var load: WorkloadOptions = run.options.workload(for: run.uses)
        // Other systems do not promise what the racers check.
        if run.plan.isEmpty, run.options.schedule == nil, run.options.sites == nil, run.system == ToystoreSystem.name {
            (load.races.clients, load.races.keys, load.races.deletes) = (4, 32 + run.options.seconds / 2, false)
        }
        workload = Workload(load, replicas: run.replicas, seed: run.options.seed)
        workload.history.nameOfNode = { TestHost.name(of: $0) }
        audit = Audit(keyCount: workload.history.keys.count)
        faults = Disturbances(run.plan)
        memoryLimit = run.memoryLimit
        sites = run.options.sites.map(SiteChecker.init)
        redis = RedisJudge(run.options.redisWorkloads)
        answers.hidesExpiredValues = true
        if run.options.isAtomic { atomic = AtomicJudge(run.options, in: cluster) }
    }

    /// The time of the last event, in nanoseconds since the beginning.
    var now: Int64 { cluster.now }

    /// Whether no client waits for a response.
    var isIdle: Bool { workload.isIdle && atomic?.workload.isIdle != false }

    /// Whether every key has been read from all owners.
    var isAudited: Bool { audit.isDone && atomic?.isAudited != false }

    /// Whether an event has no effect. Most timers that end the wait for a response come after it, and need no record.
    func isIrrelevant(_ event: RunEvent) -> Bool {
        guard case .timer(.giveUp(let number)) = event else { return false }
        if let call = atomic?.call(number)?.call { return call.outcome != .pending }
        return workload.history.operations.indices.contains(number)
            && workload.history.operations[number].outcome != .pending
    }

    /// Handles the next event, and returns what the clients want to be done. Nothing is handled after a violation.
    ///
    /// Throws if the event does not fit the run, so that it is from another one.
    func handle(_ event: RunEvent, at time: Int64) throws(MisplacedEvent) -> [EventCluster.Order] {
        guard violation == nil else { return [] }
        // There are events every second, unless the machine had no time for this program.
        let gap = time - cluster.now
        if gap > 2_000_000_000 { overdue.postpone(by: gap) }
        cluster.advance(to: time)
        atomic?.note(event)
        if let violation = try check(event) ?? overdue.check(cluster, faults) {
            tell(violation)
        }
        return cluster.takeOrders()
    }

    /// Checks the history as a whole. Call it when every key has been read, or when a record ends earlier.
    func finish() {
        guard violation == nil else { return }
        if let violation = checkKeys() ?? checkLinearity() ?? checkRaces() ?? atomic?.check() {
            tell(violation)
        }
    }

    // MARK: - Events

    private func check(_ event: RunEvent) throws(MisplacedEvent) -> Violation? {
        switch event {
        case .timer(let timer):
            return try fire(timer)
        case .response(let response, let number):
            return try check(response, to: number)
        case .started(let host, let life):
            incidents.append((cluster.now, "\(name(host)) is ready" + (life > 1 ? " again" : "")))
            cluster.started(host, life: life)
        case .ending(let host):
            cluster.willEnd(host)
        case .ended(let host):
            incidents.append((cluster.now, "the process of \(name(host)) has ended"))
            cluster.ended(host)
            workload.nodeStopped(host, life: cluster.life(of: host), in: cluster)
            if audit.isReading, workload.isIdle { return retryAudit() }
        case .fault(let kind, let number, let isBegin, let text):
            incidents.append((cluster.now, text))
            faults.note(kind, number, isBegin: isBegin, at: cluster.now)
            if isBegin {
                faultCounts[kind, default: 0] += 1
                noteLosses(by: kind)
            }
        case .usage(let host, let bytes, _):
            guard bytes > memoryLimit else { return nil }
            return Violation(
                .memoryBounded,
                "\(name(host)) uses \(bytes >> 20) MiB of memory, and its bound is \(memoryLimit >> 20) MiB")
        case .phase(let phase):
            return enter(phase)
        case .broken(let rule, let what):
            return Violation(rule.invariant, what)
        case .losses(let disks, let hasLapse):
            disksLost = max(disksLost, disks)
            hasLoss = hasLoss || disks > 0
            if hasLapse { noteLapse() }
        case .redis(let call):
            return redis.add(call, at: cluster.now)
        case .diskWentBack:
            break
        }
        return nil
    }

    private func name(_ host: Int) -> String { TestHost.name(of: host) }

    private func fire(_ timer: WorkloadTimer) throws(MisplacedEvent) -> Violation? {
        switch timer {
        case .turn(let client) where atomic != nil && AtomicJudge.has(client: client):
            return atomic?.turn(of: client, mayLackKeys: disksLost > 0)
        case .giveUp(let number) where number >= AtomicJudge.firstRequest:
            return try endAtomicCall(number, with: nil)
        case .turn(let client):
            guard (0..<workload.racers.upperBound).contains(client) else { throw MisplacedEvent() }
            guard client != workload.auditor else { return readNext() }
            workload.handle(timer, in: cluster)
        case .giveUp(let number):
            guard workload.history.operations.indices.contains(number) else { throw MisplacedEvent() }
            let operation = workload.history.operations[number]
            guard operation.outcome == .pending else { return nil }
            let key = workload.history.keys[operation.key].name
            overdue.add(
                .init(operation: number, key: key, node: operation.node, life: operation.life, began: operation.began),
                at: cluster.now)
            workload.handle(timer, in: cluster)
            if operation.client == workload.auditor { return retryAudit() }
        }
        return nil
    }

    private func check(_ response: KeyResponse, to number: Int) throws(MisplacedEvent) -> Violation? {
        overdue.answered(number)
        guard number < AtomicJudge.firstRequest else { return try endAtomicCall(number, with: response) }
        guard workload.history.operations.indices.contains(number) else { throw MisplacedEvent() }
        guard workload.handle(response, to: number, in: cluster) else { return nil }
        let operation = workload.history.operations[number]
        answers.isRegular = !hasLoss
        answers.keepsSessions = firstLapse == .max
        let key = workload.history.keys[operation.key].name
        if let violation = checkReason(response, of: operation.node, for: key, since: operation.began)
            ?? answers.check(response, to: number, in: &workload.history)
            ?? sites?.check(response, to: number, in: workload.history)
        {
            return violation
        }
        guard operation.client == workload.auditor else { return nil }
        return audit.note(response) ? readNext() : retryAudit()
    }

    /// Handles the response to a client of atomic operations, or the end of its wait.
    private func endAtomicCall(_ number: Int, with response: KeyResponse?) throws(MisplacedEvent) -> Violation? {
        guard let (call, key) = atomic?.call(number) else { throw MisplacedEvent() }
        if response == nil, call.outcome == .pending {
            overdue.add(
                .init(operation: number, key: key, node: call.node, life: call.life, began: call.began), at: cluster.now
            )
        }
        let violation = atomic?.end(number, with: response, mayLackKeys: disksLost > 0)
        return response.flatMap { checkReason($0, of: call.node, for: key, since: call.began) } ?? violation
    }

    /// Checks that a failure is one that a correct request can meet.
    private func checkReason(_ response: KeyResponse, of node: Int, for key: String, since begin: Int64) -> Violation? {
        guard case .failed(let failure) = response else { return nil }
        switch failure {
        case .unavailable, .timeout, .busy, .tooManySiblings, .preconditionFailed: return nil
        case .storage where mayFailToStore(at: begin): return nil
        case .storage, .unattainable, .tooLarge, .invalid, .denied, .timeIsDisputed, .valueIsStructured,
            .full:
            return Violation(.failuresAreTyped, "\(name(node)) has refused a correct request: \(failure)", key: key)
        }
    }

    /// Whether a node may have refused a request because of its disk. After the faults, it has some time to recover.
    private func mayFailToStore(at time: Int64) -> Bool {
        guard hasDiskFault, !hasLoss, let end = phases[.recovery] else { return hasDiskFault }
        return time < end + GoodputChecker.span.lowerBound
    }

    private func enter(_ phase: RunPhase) -> Violation? {
        phases[phase] = cluster.now
        switch phase {
        case .starting:
            break
        case .faults:
            workload.start(in: cluster)
        case .recovery:
            faults.endAll(at: cluster.now)
        case .settling:
            workload.isStopped = true
            return checkGoodput()
        case .audit:
            workload.isStopped = true
            return redis.check(faultsEnded: phases[.recovery] ?? 0) ?? readNext()
        }
        return nil
    }

    private func noteLosses(by kind: FaultKind) {
        switch kind {
        case .fullDisk:
            hasDiskFault = true
        case .rot, .restoredBackup, .clone:
            (hasDiskFault, hasLoss) = (true, true)
            noteLapse()
        case .replaceDisk:
            // The lost node does not answer any more, and the new one first gets the copies of the others.
            hasLoss = true
        case .kill, .killAll, .stop, .pause, .fewDescriptors, .unreadOutput, .partition, .blockedDatagrams, .resets,
            .loss, .duplication, .delay, .clock, .move, .join, .leave:
            break
        }
    }

    private func noteLapse() {
        firstLapse = min(firstLapse, cluster.now)
    }

    // MARK: - The end

    /// Reads the next key from all of its owners.
    private func readNext() -> Violation? {
        guard !audit.isDone, !audit.isReading else { return nil }
        // Clients that still wait for a response give up soon.
        guard workload.isIdle, let node = audit.node(of: cluster.running) else { return retryAudit() }
        audit.isReading = true
        workload.audit(audit.key, at: node, in: cluster)
        return nil
    }

    private func retryAudit() -> Violation? {
        audit.isReading = false
        guard let delay = audit.retry(mayLackKeys: disksLost > 0) else {
            return Violation(
                .goodput, "a key cannot be read from all owners after the faults",
                key: workload.history.keys[audit.key].name)
        }
        cluster.setTimer(.turn(client: workload.auditor), after: delay)
        return nil
    }

    private func checkKeys() -> Violation? {
        let checker = FinalChecker(disksLost: disksLost)
        for key in workload.history.keys.indices {
            let object: Object?
            switch audit.findings[key] {
            case .found(let found): object = found
            case .absent: object = nil
            case nil: continue
            }
            if let violation = checker.check(object, of: workload.history.keys[key]) {
                return violation
            }
        }
        return nil
    }

    private func checkLinearity() -> Violation? {
        let options = workload.options
        let single = RequestOptions(
            read: options.strictRead, write: options.strictWrite, sloppy: options.strictCountsFallbacks)
        guard single.isAtomicRead(of: workload.replicas), single.isMajorityWrite(of: workload.replicas) else {
            return nil
        }
        for key in workload.history.keys where key.model == .singleWriter {
            if let violation = LinearityChecker.check(key, workload.history.operations, options, until: firstLapse) {
                return violation
            }
        }
        return nil
    }

    /// Checks the keys of the racers. A real machine can stall, and a node that seems silent is a fault. So the check
    /// of a key ends with its first request near one that was slow enough for that, or was refused.
    private func checkRaces() -> Violation? {
        let operations: [Operation] = workload.history.operations
        let stalls: [Operation] = operations.filter {
            if case .busy = $0.failure { true } else { $0.ended - $0.began >= Self.coordinatorPatience }
        }
        for key in workload.history.keys where key.model == .raced {
            let disturbed: Operation? = key.operations.lazy.map { operations[$0] }.first { request in
                stalls.contains { $0.began <= request.ended && request.began - Self.avoidance <= $0.ended }
            }
            var checker: RegisterChecker = RegisterChecker()
            checker.end = disturbed?.began ?? .max
            if let violation = checker.check(key, operations) { return violation }
        }
        return nil
    }

    private func checkGoodput() -> Violation? {
        guard let began = phases[.recovery] else { return nil }
        let checker = GoodputChecker(faultsEnded: began)
        return checker.check(workload.history) ?? checker.check(atomic?.workload.keys ?? [])
    }

    /// Keeps a violation, and adds what happened before.
    private func tell(_ found: Violation) {
        var told = found
        told.story += Story.lines(leadingTo: found, workload.history, incidents: incidents)
        if let key = atomic?.workload.keys.first(where: { $0.name == found.key }) {
            told.story += key.story(of: found, incidents: incidents)
        }
        if found.key == nil {
            told.story += incidents.suffix(40).map { "  \(Instant(nanoseconds: $0.time)) ── \($0.what)" }
        }
        violation = told
    }
}

/// An event that cannot have happened in this run: it names a request or a client that does not exist.
struct MisplacedEvent: Error {}
