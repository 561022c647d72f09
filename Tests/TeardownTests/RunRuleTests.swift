import Coordinator
import Histories
import StateMachines
import Testing

@testable import Teardown

/// Each rule of runs is broken by a run, and holds in one that nearly breaks it.
@Suite struct RunRuleTests {
    private static let second: Int64 = 1_000_000_000
    private static let unavailable = KeyResponse.failed(
        .unavailable(required: 2, available: 1, missing: [], outcome: .unknown))

    private typealias Reply = (KeyResponse, delay: Int64)

    /// Runs a cluster whose load lasts from second 1 to second 11.
    private static func judge(
        uses: Set<KeyUse> = Set(KeyUse.allCases), plan: [PlannedFault] = [],
        _ events: [(time: Int64, event: RunEvent)] = [],
        respond: @escaping (KeyResponse, Int, Int64) -> Reply? = { response, _, _ in (response, 0) }
    ) -> RunJudge {
        var options = RunOptions(seed: 5)
        options.seconds = 10
        var run = ModelRun(options, uses: uses, plan: plan, events: events)
        // Slow nodes get fewer requests, so a run takes less time.
        run.respond = { response, operation, time in
            respond(response, operation, time).map { ($0, $1 + 200_000_000) }
        }
        return run.run()
    }

    @Test func `a correct cluster passes, whatever its keys can be used for`() {
        for uses in KeyUse.allCases.map({ [$0] }) + [Set(KeyUse.allCases)] {
            let judge = Self.judge(uses: uses)
            #expect(judge.violation == nil)
            #expect(judge.isAudited)
            #expect(judge.workload.history.operations.count > 100, "\(uses)")
            let models = Set(judge.workload.history.keys.map(\.model))
            #expect(uses.count > 1 || models.count == (uses == [.session] ? 2 : 1), "\(models)")
        }
    }

    /// A request that is sent at a certain second gets its response after `delay` seconds, or not at all.
    private static func judge(
        delay: Int64?, at begin: Int64 = 6, plan: [PlannedFault] = [], endsFaults: Bool = true,
        _ others: [(time: Int64, event: RunEvent)] = []
    ) -> Invariant? {
        var held: Int?
        let events = plan.flatMap { fault in
            (endsFaults ? [true, false] : [true]).map { isBegin in
                let event = RunEvent.fault(kind: fault.kind, number: fault.number, isBegin: isBegin, text: "")
                return (time: fault.begin + (isBegin ? 0 : fault.duration), event: event)
            }
        }
        // As in a real run, there is an event every second.
        let samples = (31..<41).map { time in
            (time: time * second, event: RunEvent.usage(host: 0, residentBytes: 0, processorNanoseconds: 0))
        }
        return judge(plan: plan, events + samples + others) { response, operation, time in
            if held == nil, time > begin * second { held = operation }
            return operation == held ? delay.map { (response, $0 * second) } : (response, 0)
        }.violation?.invariant
    }

    @Test func `a request without a response is found, unless its node was disturbed`() {
        #expect(Self.judge(delay: nil) == .answeredInTime)
        #expect(Self.judge(delay: 6) == nil)
        #expect(Self.judge(delay: 9) == .answeredInTime)
        func plan(_ kind: FaultKind, _ hosts: [Int]) -> [PlannedFault] {
            [PlannedFault(number: 0, kind: kind, begin: 5 * Self.second, duration: Self.second, hosts: hosts)]
        }
        #expect(Self.judge(delay: nil, plan: plan(.pause, [0, 1, 2, 3, 4])) == nil)
        // Connections need some time after a fault.
        #expect(Self.judge(delay: nil, at: 9, plan: plan(.pause, [0, 1, 2, 3, 4])) == nil)
        #expect(Self.judge(delay: nil, at: 23, plan: plan(.pause, [0, 1, 2, 3, 4])) == .answeredInTime)
        // A node that is being ended need not answer.
        let ending = (0..<5).map { (time: 5 * Self.second, event: RunEvent.ending(host: $0)) }
        #expect(Self.judge(delay: nil, ending) == nil)
        // All faults end with the phase of the faults.
        #expect(Self.judge(delay: nil, at: 20, plan: plan(.partition, [0]), endsFaults: false) == nil)
        #expect(Self.judge(delay: nil, at: 28, plan: plan(.partition, [0]), endsFaults: false) == .answeredInTime)
        #expect(Self.judge(delay: nil, plan: plan(.pause, [])) == .answeredInTime)
        #expect(Self.judge(delay: nil, plan: plan(.partition, [0])) == nil)
        #expect(Self.judge(delay: nil, plan: plan(.blockedDatagrams, [0])) == .answeredInTime)
    }

    @Test func `a correct request that is refused is found`() {
        func judge(_ failure: RequestFailure, _ events: [(time: Int64, event: RunEvent)] = []) -> Invariant? {
            Self.judge(events) { response, operation, _ in (operation == 50 ? .failed(failure) : response, 0) }
                .violation?.invariant
        }
        #expect(judge(.invalid("key")) == .failuresAreTyped)
        #expect(judge(.timeout(required: 2, available: 1, outcome: .unknown)) == nil)
        let full = RunEvent.fault(kind: .fullDisk, number: 0, isBegin: true, text: "the disk of n1 is full")
        #expect(judge(.storage("the disk is full", outcome: .unknown)) == .failuresAreTyped)
        #expect(judge(.storage("the disk is full", outcome: .unknown), [(1, full)]) == nil)
    }

    @Test func `a node may refuse to store something until soon after the faults`() {
        func judge(from begin: Int64) -> Invariant? {
            let full = RunEvent.fault(kind: .fullDisk, number: 0, isBegin: true, text: "the disk of n1 is full")
            var hasFailed = false
            return Self.judge([(1, full)]) { response, _, time in
                guard !hasFailed, time > begin * Self.second else { return (response, 0) }
                hasFailed = true
                return (.failed(.storage("the disk is full", outcome: .notApplied)), 0)
            }.violation?.invariant
        }
        #expect(judge(from: 15) == nil)
        #expect(judge(from: 25) == .failuresAreTyped)
    }

    @Test func `a node that has lost data may miss what it knew, and no other`() {
        func judge(_ events: [(time: Int64, event: RunEvent)] = []) -> Invariant? {
            Self.judge(events) { response, operation, time in
                guard operation % 20 == 7, time < 11 * Self.second, case .found = response else { return (response, 0) }
                return (.absent, 0)
            }.violation?.invariant
        }
        #expect([.readsRegular, .monotonicReads, .readYourWrites].contains(judge()))
        #expect(judge([(1, .fault(kind: .rot, number: 0, isBegin: true, text: "bits flip"))]) == nil)
        // A node that takes the place of a lost one answers only when it has the data.
        let replaced = judge([(1, .fault(kind: .replaceDisk, number: 0, isBegin: true, text: "the disk is lost"))])
        #expect([.monotonicReads, .readYourWrites, .linearizable].contains(replaced))
    }

    @Test func `more than 5 % of failures soon after the faults are found`() {
        func judge(percentage: Int, from begin: Int64) -> Invariant? {
            Self.judge { response, operation, time in
                let isCounted = time > begin * Self.second && operation * 37 % 100 < percentage
                return (isCounted && time < 31 * Self.second ? Self.unavailable : response, 0)
            }.violation?.invariant
        }
        #expect(judge(percentage: 10, from: 21) == .goodput)
        #expect(judge(percentage: 2, from: 21) == nil)
        let early = Self.judge { response, _, time in
            ((11 * Self.second..<20 * Self.second).contains(time) ? Self.unavailable : response, 0)
        }
        #expect(early.violation == nil)
    }

    @Test func `a key that cannot be read in the end is found, but not after a few attempts`() {
        func judge(failures: Int) -> Invariant? {
            var count = 0
            return Self.judge { response, _, time in
                guard time > 41 * Self.second else { return (response, 0) }
                count += 1
                return (count <= failures ? Self.unavailable : response, 0)
            }.violation?.invariant
        }
        #expect(judge(failures: 11) == nil)
        #expect(judge(failures: 12) == .goodput)
    }

    @Test func `an acknowledged write that is gone is found, unless its disks were lost`() {
        func judge(_ events: [(time: Int64, event: RunEvent)] = []) -> Invariant? {
            Self.judge(events) { response, _, time in (time > 41 * Self.second ? .absent : response, 0) }
                .violation?.invariant
        }
        #expect(judge() == .acknowledgedIsPresent)
        #expect(judge([(40 * Self.second, .losses(disks: 1, hasLapse: true))]) == .survivesLoss)
        #expect(judge([(40 * Self.second, .losses(disks: 3, hasLapse: true))]) == nil)
    }

    @Test func `a node that uses too much memory is found`() {
        func judge(_ bytes: Int) -> Invariant? {
            Self.judge([(2 * Self.second, .usage(host: 1, residentBytes: bytes, processorNanoseconds: 0))])
                .violation?.invariant
        }
        #expect(judge(1 << 30) == nil)
        #expect(judge(1 << 30 + 1) == .memoryBounded)
    }

    @Test func `what the driver finds is a violation, but the end of a process alone is not`() {
        for rule in DriverRule.allCases {
            let judge = Self.judge([(2 * Self.second, .broken(rule, what: "n1 has failed"))])
            #expect(judge.violation?.invariant == rule.invariant)
            #expect(judge.violation?.what == "n1 has failed")
        }
        let restart: [(time: Int64, event: RunEvent)] = [
            (2 * Self.second, .ended(host: 0)), (3 * Self.second, .started(host: 0, life: 2)),
        ]
        #expect(Self.judge(restart).violation == nil)
    }
}
