import Causality
import Coordinator
import Histories
import StateMachines
import Testing

@testable import Teardown

/// A system that keeps one value for each key, as the client of such a system shows it to the checkers.
///
/// Some requests arrive long after their client has given up. `lag` is how long a read may be behind.
private final class PlainStore: ClusterUnderTest {
    enum Event {
        case timer(WorkloadTimer)
        case response(KeyResponse, operation: Int)
        case arrival(KeyRequest, operation: Int)
    }

    private(set) var now: Int64 = 0
    let running = [0, 1, 2]
    private let checksOrder: Bool
    private let lag: Int64
    private var events: [(time: Int64, event: Event)] = []
    private var values: [ByteBuffer: [(time: Int64, value: ByteBuffer)]] = [:]
    private var generator: SeededGenerator

    init(seed: UInt64, checksOrder: Bool = true, lag: Int64 = 0) {
        self.checksOrder = checksOrder
        self.lag = lag
        generator = SeededGenerator(seed: seed)
    }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
        events.append((now + nanoseconds, .timer(timer)))
    }

    func submit(_ request: KeyRequest, operation: Int, to node: Int) {
        let delay = generator.chance(1, in: 50) ? 4_000_000_000 : generator.logUniform(100_000...100_000_000)
        events.append((now + delay, .arrival(request, operation: operation)))
    }

    /// Returns the next event, or `nil` if there is none until `end`.
    func next(until end: Int64) -> Event? {
        while let index = events.indices.min(by: { events[$0].time < events[$1].time }), events[index].time <= end {
            let (time, event) = events.remove(at: index)
            now = time
            guard case .arrival(let request, let operation) = event else { return event }
            events.append(
                (
                    now + generator.logUniform(100_000...10_000_000),
                    .response(respond(to: request), operation: operation)
                ))
        }
        return nil
    }

    private func respond(to request: KeyRequest) -> KeyResponse {
        switch request {
        case .atomic:
            return .failed(.invalid("not a plain request"))
        case .get(let get):
            let known = values[get.key]?.last { $0.time <= now - lag || lag == 0 }
            return known.map { .found(PlainRegister.object(showing: $0.value, at: get.key)) } ?? .absent
        case .put(let put):
            guard case .value(let value, _) = put.content, let dot = PlainRegister.dot(of: value, at: put.key),
                String(buffer: put.key).hasPrefix("single") || String(buffer: put.key).hasPrefix("unread")
            else { return .failed(.invalid("no register")) }
            if let old = values[put.key]?.last.flatMap({ PlainRegister.dot(of: $0.value, at: put.key) }) {
                guard put.seeing != .seen(CausalContext()), !checksOrder || old < dot else {
                    return .failed(.tooManySiblings(limit: 1))
                }
            }
            values[put.key, default: []].append((now, value))
            return .written(dot: dot, object: nil)
        }
    }
}

@Suite struct PlainRegisterTests {
    /// Lets clients use a store for 20 seconds, then reads each key. Returns the first rule that was broken.
    private func judge(_ store: PlainStore, seed: UInt64) -> Violation? {
        var options = WorkloadOptions()
        options.pause = 200_000_000
        options.unreadKeys = 12
        var workload = Workload(options, replicas: 3, seed: seed)
        let checker = AnswerChecker()
        var audited: [Int: Object] = [:]

        func violation(until end: Int64, _ isDone: () -> Bool = { false }) -> Violation? {
            while !isDone(), let event = store.next(until: end) {
                switch event {
                case .timer(let timer): workload.handle(timer, in: store)
                case .response(let response, let number):
                    guard workload.handle(response, to: number, in: store) else { continue }
                    let operation = workload.history.operations[number]
                    if operation.client == workload.auditor, case .found(let object) = response {
                        audited[operation.key] = object
                    }
                    if let violation = checker.check(response, to: number, in: &workload.history) { return violation }
                case .arrival: break
                }
            }
            return nil
        }

        workload.start(in: store)
        if let violation = violation(until: 20_000_000_000) { return violation }
        workload.isStopped = true
        if let violation = violation(until: .max) { return violation }
        for key in workload.history.keys.indices {
            repeat {
                workload.audit(key, at: 0, in: store)
                if let violation = violation(until: .max, { workload.isIdle }) { return violation }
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

    @Test(arguments: 1..<4 as Range<UInt64>)
    func `a store that keeps the last value breaks no rule`(seed: UInt64) {
        let violation = judge(PlainStore(seed: seed), seed: seed)
        #expect(violation == nil, "\(String(describing: violation))")
    }

    @Test func `a strict read that is behind is found`() {
        #expect(judge(PlainStore(seed: 1, lag: 500_000_000), seed: 1)?.invariant == .readsRegular)
    }

    @Test func `a late write over a newer one is found`() {
        let isFound = (1..<6 as Range<UInt64>).contains {
            judge(PlainStore(seed: $0, checksOrder: false), seed: $0) != nil
        }
        #expect(isFound)
    }

    @Test func `a value that nobody wrote is shown, and has no dot`() {
        let key = ByteBuffer(string: "single-0")
        for text in [
            "", "single-0", "single-0 write ", "single-1 write 3 of client 2", "single-0 write 9999999999999999999",
        ] {
            let value = ByteBuffer(string: text)
            #expect(PlainRegister.dot(of: value, at: key) == nil)
            #expect(
                PlainRegister.object(showing: value, at: key).siblings.map(\.content) == [
                    .value(value, contentType: "text/plain")
                ])
        }
        let value = ByteBuffer(string: "single-0 write 4 of client 2....")
        #expect(PlainRegister.dot(of: value, at: key)?.counter == 5)
        #expect(PlainRegister.object(showing: value, at: key).siblings.first?.dot.counter == 5)
    }
}
