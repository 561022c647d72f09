import Causality
import Coordinator
import HeapModule
import Histories
import StateMachines

/// A run without processes, in simulated time: it shows how fast records are judged, and whether the rules work.
///
/// The nodes share one copy of each key, so every rule holds, unless ``respond`` breaks one.
package struct ModelRun {
    /// The nodes as they appear in the record.
    private struct System: SystemUnderTest {
        let name = "model"
        let replicas: Int
        let uses: Set<KeyUse>

        func command(for host: TestHost, among hosts: [TestHost]) -> NodeCommand {
            NodeCommand(program: "/bin/false", arguments: [])
        }
        func isReady(_ line: String) -> Bool { false }
        func client(of host: TestHost) -> any SystemClient { Client() }
        func unfinishedWork(of hosts: [TestHost]) async -> String? { nil }
    }

    private struct Client: SystemClient {
        func respond(to request: SystemRequest) async -> SystemResponse? { .failed(.busy(retryAfterMilliseconds: 0)) }
        func close() async {}
    }

    private enum Step {
        case event(RunEvent)
        case arrival(KeyRequest, operation: Int, node: Int)
    }

    private struct Entry: Comparable {
        var time: Int64
        var number: Int
        var step: Step

        static func < (left: Entry, right: Entry) -> Bool { (left.time, left.number) < (right.time, right.number) }
        static func == (left: Entry, right: Entry) -> Bool { left.number == right.number }
    }

    /// Returns the response of a node, given the correct one, and its delay in nanoseconds; `nil` if there is none.
    var respond: (_ response: KeyResponse, _ operation: Int, _ time: Int64) -> (KeyResponse, delay: Int64)? = {
        response, _, _ in (response, 0)
    }

    /// Returns the response to a request for a key with atomic operations, at a time in nanoseconds.
    var serveAtomically: (_ request: KeyRequest, _ time: Int64) -> KeyResponse = { _, _ in
        .failed(.busy(retryAfterMilliseconds: 0))
    }

    private let description: RunDescription
    private var steps = Heap<Entry>()
    private var stepCount = 0
    private var objects: [ByteBuffer: Object] = [:]
    private var generator: SeededGenerator
    private var now: Int64 = 0

    private static let second: Int64 = 1_000_000_000

    /// Creates a run without faults. The load begins after one second.
    package init(_ options: RunOptions) {
        self.init(options, uses: Set(KeyUse.allCases))
    }

    /// Creates a run with some uses of keys, and with further events at their times in nanoseconds.
    init(
        _ options: RunOptions, uses: Set<KeyUse>, plan: [PlannedFault] = [],
        events: [(time: Int64, event: RunEvent)] = []
    ) {
        description = RunDescription(System(replicas: options.sites?.replicas ?? 3, uses: uses), options, plan: plan)
        generator = SeededGenerator(seed: options.seed)
        let end = Int64(options.seconds + 1) * Self.second
        add(.event(.phase(.starting)), at: 0)
        for host in 0..<options.nodes {
            add(.event(.started(host: host, life: 1)), at: 1)
        }
        for (time, event) in events {
            add(.event(event), at: time)
        }
        let phases: [(RunPhase, Int64)] = [
            (.faults, Self.second), (.recovery, end), (.settling, end + 20 * Self.second),
            (.audit, end + 30 * Self.second),
        ]
        for (phase, time) in phases {
            add(.event(.phase(phase)), at: time)
        }
    }

    /// Runs until the end or until a rule is broken, and writes the record.
    package mutating func run(record path: String) throws(RunRecordFailure) -> RunVerdict {
        let recorder = try RunRecorder(path, description)
        let judge = run(recorder)
        recorder.write()
        if let failure = recorder.failure { throw failure }
        return RunVerdict(judge, of: description)
    }

    /// Runs until the end, or until a rule is broken.
    mutating func run(_ recorder: RunRecorder? = nil) -> RunJudge {
        let judge = RunJudge(description)
        while judge.violation == nil, !judge.isAudited, let entry = steps.popMin() {
            now = entry.time
            switch entry.step {
            case .event(let event):
                guard !judge.isIrrelevant(event) else { continue }
                recorder?.add(event, at: now)
                for order in (try? judge.handle(event, at: now)) ?? [] {
                    switch order {
                    case .submit(let request, let operation, let node):
                        add(.arrival(request, operation: operation, node: node), at: now + delay())
                    case .timer(let timer, let nanoseconds):
                        add(.event(.timer(timer)), at: now + nanoseconds)
                    }
                }
            case .arrival(let request, let operation, let node):
                let correct =
                    operation < AtomicJudge.firstRequest
                    ? response(to: request, at: node) : serveAtomically(request, now)
                guard let (response, extra) = respond(correct, operation, now) else { continue }
                add(.event(.response(response, operation: operation)), at: now + delay() + extra)
            }
        }
        judge.finish()
        return judge
    }

    private mutating func add(_ step: Step, at time: Int64) {
        steps.insert(Entry(time: time, number: stepCount, step: step))
        stepCount += 1
    }

    private mutating func delay() -> Int64 { generator.logUniform(100_000...30_000_000) }

    private mutating func response(to request: KeyRequest, at node: Int) -> KeyResponse {
        switch request {
        case .atomic:
            return .failed(.invalid("a key without atomic operations has got one"))
        case .get(let get):
            return objects[get.key].map { .found($0) } ?? .absent
        case .put(let put):
            var object = objects[put.key] ?? Object()
            guard object.siblings.count < 32 || put.seeing == .everythingHere else {
                return .failed(.tooManySiblings(limit: 32))
            }
            switch put.precondition {
            case .none: break
            case .absent, .present, .unchanged: return .failed(.preconditionFailed)
            }
            let actor = ActorID(node: NodeID(high: 1, low: UInt64(node)), epoch: 1)
            let expiry = put.expiry.time(from: UInt64(now / 1_000_000))
            let dot = object.write(
                put.content, expiry: expiry, timestamp: .zero, seeing: put.seeing, as: actor)
            objects[put.key] = object
            return .written(dot: dot, object: put.returnsObject ? object : nil)
        }
    }
}
