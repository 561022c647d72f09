import Causality
import Coordinator
import StateMachines

@testable import Histories

/// A cluster that applies one request at a time, loses some requests and responses, and may make a mistake.
final class AtomicCluster: ClusterUnderTest {
    enum Mistake: CaseIterable {
        case appliesTwice, forgetsWrite, appliesRefusedRequest, readsOldValue, ignoresCondition, neverExpires
    }

    private enum Event {
        case timer(WorkloadTimer)
        case request(KeyRequest, Int)
        case response(KeyResponse, Int)
    }

    private(set) var now: Int64 = 0
    let running = [0]
    private let mistake: Mistake?
    private var generator: SeededGenerator
    /// The latest first.
    private var events: [(time: Int64, event: Event)] = []
    /// All writes of each key.
    private var writes: [ByteBuffer: [Sibling]] = [:]
    private var counter: UInt64 = 0

    private init(_ mistake: Mistake?, seed: UInt64) {
        self.mistake = mistake
        generator = SeededGenerator(seed: seed)
    }

    /// Returns the keys after 30 seconds of a workload.
    static func run(making mistake: Mistake? = nil, seed: UInt64) -> [AtomicKey] {
        let cluster = AtomicCluster(mistake, seed: seed)
        var workload = AtomicWorkload(clients: 8, models: AtomicKey.Model.allCases, seed: seed)
        workload.start(in: cluster)
        while let (time, event) = cluster.events.popLast() {
            cluster.now = time
            workload.isStopped = time > 30_000_000_000
            switch event {
            case .timer(let timer): workload.handle(timer, in: cluster)
            case .request(let request, let number): cluster.serve(request, number)
            case .response(let response, let number): workload.handle(response, to: number, in: cluster)
            }
        }
        return workload.keys
    }

    func submit(_ request: KeyRequest, operation: Int, to node: Int) {
        guard generator.chance(1, in: 16) else { return schedule(.request(request, operation), after: delay()) }
        let outcome: RequestFailure.Outcome = generator.chance(1, in: 3) ? .notApplied : .unknown
        let failure = RequestFailure.timeout(required: 2, available: 1, outcome: outcome)
        schedule(.response(.failed(failure), operation), after: 1_000)
        if outcome == .unknown ? generator.chance(1, in: 2) : mistake == .appliesRefusedRequest {
            schedule(.request(request, operation), after: generator.logUniform(2_000...5_000_000_000))
        }
    }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) { schedule(.timer(timer), after: nanoseconds) }

    private func delay() -> Int64 { generator.logUniform(100_000...50_000_000) }

    private func schedule(_ event: Event, after nanoseconds: Int64) {
        let time = now + nanoseconds
        events.insert((time, event), at: events.firstIndex { $0.time <= time } ?? events.count)
    }

    private func makes(_ kind: Mistake) -> Bool { mistake == kind && generator.chance(1, in: 16) }

    private func serve(_ request: KeyRequest, _ number: Int) {
        let before = writes[request.key]
        let response = perform(request)
        if makes(.appliesTwice) { _ = perform(request) }
        if makes(.forgetsWrite) { writes[request.key] = before }
        schedule(.response(response, number), after: delay())
    }

    private func perform(_ request: KeyRequest) -> KeyResponse {
        let wall = UInt64(now / 1_000_000) + 1
        var last = writes[request.key]?.last
        if case .get = request, makes(.readsOldValue) { last = writes[request.key]?.dropLast().last }
        let old = last.flatMap { $0.isLive(at: mistake == .neverExpires ? 1 : wall) ? $0 : nil }
        let found = old.map { KeyResponse.found(Object($0)) } ?? .absent
        if case .get = request { return found }
        let atomic: AtomicOperation? = if case .atomic(let command) = request { command.operation } else { nil }
        func write(_ bytes: ByteBuffer?, until expiry: UInt64 = 0, returning value: ByteBuffer? = nil) -> KeyResponse {
            counter += 1
            let sibling = Sibling(counter, bytes, expiry: expiry)
            writes[request.key, default: []].append(sibling)
            let returned = atomic?.returned == .oldValue ? old?.bytes : value
            return returned.map { .returned($0, dot: sibling.dot) } ?? .written(dot: sibling.dot, object: nil)
        }
        guard let operation = atomic else {
            guard case .put(let put) = request, case .value(let bytes, _) = put.content else { return write(nil) }
            return write(bytes)
        }
        let isMet =
            switch operation.condition {
            case .always: true
            case .absent: old == nil
            case .present: old != nil
            case .equals(let bytes): old?.bytes == bytes
            case .unchanged(let context): old.map { context.contains($0.dot) } ?? context.isEmpty
            case .expires: false
            }
        let text = old?.bytes.map { String(buffer: $0) }
        switch isMet || makes(.ignoresCondition) ? operation.change : .none {
        case .set(let bytes, _, let expiry): return write(bytes, until: expiry?.time(from: wall) ?? 0)
        case .delete where old != nil: return write(nil, returning: ByteBuffer(string: "1"))
        case .expire(let expiry) where old != nil: return write(old?.bytes, until: expiry.time(from: wall))
        case .increment(let amount, _):
            let sum = ByteBuffer(string: "\((text.flatMap { Int64($0) } ?? 0) + amount)")
            return write(sum, returning: sum)
        case .append(let suffix):
            let bytes = ByteBuffer(string: (text ?? "") + String(buffer: suffix))
            return write(bytes, returning: ByteBuffer(string: "\(bytes.readableBytes)"))
        case _ where operation.returned != .oldValue: return .failed(.preconditionFailed)
        case _ where operation.change == .none: return found
        default: return old?.bytes.map { .returned($0, dot: nil) } ?? .absent
        }
    }
}

extension Sibling {
    /// Creates the write with this number: a value, or a tombstone.
    init(_ number: UInt64, _ bytes: ByteBuffer?, expiry: UInt64 = 0) {
        self.init(
            dot: Dot(actor: ActorID(node: NodeID(high: 1, low: 1), epoch: 1), counter: number),
            timestamp: HybridTimestamp(milliseconds: number), expiry: expiry,
            content: bytes.map { .value($0, contentType: "") } ?? .tombstone)
    }
}
