import Coordinator
import Histories
import StateMachines

/// The clients of atomic operations in a run, and their checks. A ``RunJudge`` passes their events on.
struct AtomicJudge {
    /// The numbers that events have for the first client and the first request.
    static let firstClient = 1 << 20
    static let firstRequest = 1 << 40

    private static let clientCount = 6
    /// A key with this many calls is replaced by a new one, which bounds the search for its order.
    private static let callLimit = 600

    private(set) var workload: AtomicWorkload
    private var promises: AtomicPromises
    private let cluster: Renumbering
    /// The final reads, once they have begun.
    private var audit: Audit?

    /// The cluster with numbers for clients and requests that those of the plain workload do not reach.
    private final class Renumbering: ClusterUnderTest {
        let base: EventCluster
        private(set) var requestCount = 0

        init(_ base: EventCluster) {
            self.base = base
        }

        var now: Int64 { base.now }
        var running: [Int] { base.running }
        func life(of node: Int) -> UInt32 { base.life(of: node) }

        func submit(_ request: KeyRequest, operation: Int, to node: Int) {
            requestCount += 1
            base.submit(request, operation: AtomicJudge.firstRequest + operation, to: node)
        }

        func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
            let renumbered: WorkloadTimer =
                switch timer {
                case .turn(let client): .turn(client: AtomicJudge.firstClient + client)
                case .giveUp(let request): .giveUp(operation: AtomicJudge.firstRequest + request)
                }
            base.setTimer(renumbered, after: nanoseconds)
        }
    }

    init(_ options: RunOptions, in cluster: EventCluster) {
        workload = AtomicWorkload(clients: Self.clientCount, models: AtomicKey.Model.allCases, seed: options.seed)
        promises = AtomicPromises(trustsDisks: options.trustsDisks)
        self.cluster = Renumbering(cluster)
    }

    /// Whether every key has been read from all owners.
    var isAudited: Bool { audit?.isDone ?? false }

    /// Returns the call of a request and the name of its key, or `nil` if it is not one of these clients'.
    func call(_ request: Int) -> (call: AtomicCall, key: String)? {
        guard (0..<cluster.requestCount).contains(request - Self.firstRequest) else { return nil }
        let (call, key) = workload.call(request - Self.firstRequest)
        return (call, workload.keys[key].name)
    }

    /// Whether the turns of a client are for this judge.
    static func has(client: Int) -> Bool { (0...clientCount).contains(client - firstClient) }

    // MARK: - Events

    /// Follows the faults and the phases. Call it for every event.
    mutating func note(_ event: RunEvent) {
        if promises.note(event, at: cluster.now), !workload.isStopped {
            for key in workload.current { workload.replace(key) }
        }
        switch event {
        case .phase(.faults): workload.start(in: cluster)
        case .phase(.settling): workload.isStopped = true
        case .phase(.audit): cluster.setTimer(.turn(client: Self.clientCount), after: 0)
        default: break
        }
    }

    /// Lets a client send its next request. `mayLackKeys` says whether disks were lost.
    mutating func turn(of client: Int, mayLackKeys: Bool) -> Violation? {
        guard client - Self.firstClient < Self.clientCount else { return readNext(mayLackKeys) }
        workload.handle(.turn(client: client - Self.firstClient), in: cluster)
        return nil
    }

    /// Ends a request of ``call(_:)`` with its response, or without one if its client gives up.
    mutating func end(_ request: Int, with response: KeyResponse?, mayLackKeys: Bool) -> Violation? {
        let number = request - Self.firstRequest
        let (call, key) = workload.call(number)
        guard call.outcome == .pending else { return nil }
        if var response {
            // A record has the response as the wire has it.
            if case .atomic(let operation) = call.kind { response = response.answering(operation) }
            workload.handle(response, to: number, in: cluster)
        } else {
            workload.handle(.giveUp(operation: number), in: cluster)
        }
        if case .strictRead = call.kind, promises.doubtsRead(since: call.began) { workload.excuse(number) }
        if workload.keys[key].calls.count >= Self.callLimit, !workload.isStopped { workload.replace(key) }
        guard audit?.isReading == true else { return nil }
        return response.flatMap { audit?.note($0) } == true ? readNext(mayLackKeys) : retryAudit(mayLackKeys)
    }

    private mutating func readNext(_ mayLackKeys: Bool) -> Violation? {
        let progress = audit ?? Audit(keyCount: workload.keys.count)
        audit = progress
        guard !progress.isDone else { return nil }
        guard workload.isIdle, let node = progress.node(of: cluster.running) else { return retryAudit(mayLackKeys) }
        audit?.isReading = true
        _ = workload.send(.strictRead(.all), for: progress.key, to: node, in: cluster)
        return nil
    }

    private mutating func retryAudit(_ mayLackKeys: Bool) -> Violation? {
        let key = workload.keys[audit?.key ?? 0]
        audit?.isReading = false
        guard let delay = audit?.retry(mayLackKeys: mayLackKeys) else {
            return key.violation(.goodput, "a key cannot be read from all owners after the faults", calls: [])
        }
        cluster.setTimer(.turn(client: Self.clientCount), after: delay)
        return nil
    }

    // MARK: - Checks

    /// How the calls so far have ended.
    var tally: AtomicTally {
        workload.keys.reduce(into: AtomicTally()) { $0.add($1, judgedBy: checker(for: $1)) }
    }

    /// Checks the calls of each key, and in a run that has reached its end, that enough of them were judged.
    func check() -> Violation? {
        for key in workload.keys {
            if let violation = checker(for: key).check(key) { return violation }
        }
        guard isAudited, tally.isTooThin else { return nil }
        return Violation(.atomicsAreJudged, "of the calls for keys with atomic operations, \(tally)")
    }

    private func checker(for key: AtomicKey) -> AtomicChecker {
        promises.checker(for: (key.calls.first?.began ?? 0)...(key.calls.last?.began ?? 0))
    }
}
