import Causality
import Coordinator
import Histories
import StateMachines
import Testing

/// The example of the module's page: a small cluster that is not the simulator's.
///
/// Its three nodes share one copy of each key, so it is correct unless it `forgets` writes that it has acknowledged.
/// One request in 50 arrives when its client has given up: it gets no response in time, but a write has its effect.
private final class SharedCopyCluster: ClusterUnderTest {
    enum Event {
        case timer(WorkloadTimer)
        case response(KeyResponse, operation: Int)
    }

    private enum Step {
        case event(Event)
        /// A request reaches its node.
        case arrival(KeyRequest, operation: Int, node: Int)
    }

    private(set) var now: Int64 = 0
    let running = [0, 1, 2]
    private let forgets: Bool
    private var steps: [(time: Int64, step: Step)] = []
    private var objects: [ByteBuffer: Object] = [:]
    private var writeCount = 0
    private var generator = SeededGenerator(seed: 7)

    init(forgets: Bool) {
        self.forgets = forgets
    }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
        steps.append((now + nanoseconds, .event(.timer(timer))))
    }

    func submit(_ request: KeyRequest, operation: Int, to node: Int) {
        let delay = generator.chance(1, in: 50) ? 10_000_000_000 : generator.logUniform(100_000...100_000_000)
        steps.append((now + delay, .arrival(request, operation: operation, node: node)))
    }

    /// Returns the next event; `nil` if there is none until `end`. The driver of a real cluster waits for it.
    func next(until end: Int64 = .max) -> Event? {
        while let index = steps.indices.min(by: { steps[$0].time < steps[$1].time }), steps[index].time <= end {
            let (time, step) = steps.remove(at: index)
            now = time
            switch step {
            case .event(let event):
                return event
            case .arrival(let request, let operation, let node):
                let response = Event.response(respond(to: request, at: node), operation: operation)
                steps.append((now + generator.logUniform(100_000...100_000_000), .event(response)))
            }
        }
        return nil
    }

    private func respond(to request: KeyRequest, at node: Int) -> KeyResponse {
        switch request {
        case .atomic:
            return .failed(.invalid("not a plain request"))
        case .get(let get):
            return objects[get.key].map { .found($0) } ?? .absent
        case .put(let put):
            var object = objects[put.key] ?? Object()
            let actor = ActorID(node: NodeID(high: 1, low: UInt64(node)), epoch: 1)
            let dot = object.write(
                put.content, timestamp: .zero, seeing: put.seeing, as: actor)
            writeCount += 1
            if !forgets || writeCount % 100 != 0 {
                objects[put.key] = object
            }
            return .written(dot: dot, object: nil)
        }
    }
}

/// Lets clients use a cluster for a minute, then reads each key. Returns the first rule that was broken.
private func judge(_ cluster: SharedCopyCluster, seed: UInt64) -> Violation? {
    var options = WorkloadOptions()
    options.sessionClients = 2
    options.sessionKeys = 2
    var workload = Workload(options, replicas: 3, seed: seed)
    let checker = AnswerChecker()
    var audited: [Int: Object] = [:]

    func handle(_ event: SharedCopyCluster.Event) -> Violation? {
        switch event {
        case .timer(let timer):
            workload.handle(timer, in: cluster)
            return nil
        case .response(let response, let number):
            guard workload.handle(response, to: number, in: cluster) else { return nil }
            let operation = workload.history.operations[number]
            if operation.client == workload.auditor, case .found(let object) = response {
                audited[operation.key] = object
            }
            return checker.check(response, to: number, in: &workload.history)
        }
    }

    workload.start(in: cluster)
    while let event = cluster.next(until: 60_000_000_000) {
        if let violation = handle(event) { return violation }
    }
    workload.isStopped = true
    while let event = cluster.next() {
        if let violation = handle(event) { return violation }
    }
    for key in workload.history.keys.indices {
        repeat {
            workload.audit(key, at: 0, in: cluster)
            while !workload.isIdle, let event = cluster.next() {
                if let violation = handle(event) { return violation }
            }
        } while workload.history.operations.last?.outcome != .done
        if let violation = FinalChecker().check(audited[key], of: workload.history.keys[key]) { return violation }
    }
    for key in workload.history.keys where key.model == .singleWriter {
        if let violation = LinearityChecker.check(key, workload.history.operations, workload.options) {
            return violation
        }
    }
    return nil
}

@Suite struct ClusterExampleTests {
    @Test(arguments: 1..<4 as Range<UInt64>)
    func `a correct cluster passes, even if some requests get no response`(seed: UInt64) {
        let violation = judge(SharedCopyCluster(forgets: false), seed: seed)
        #expect(violation == nil, "\(String(describing: violation))")
    }

    @Test(arguments: 1..<6 as Range<UInt64>)
    func `a cluster that forgets writes does not pass`(seed: UInt64) {
        #expect(judge(SharedCopyCluster(forgets: true), seed: seed) != nil)
    }
}
