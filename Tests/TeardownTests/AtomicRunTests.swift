import Causality
import Coordinator
import Foundation
import Histories
import StateMachines
import Testing

@testable import Consensus
@testable import Teardown

/// Runs with atomic operations, against a node that applies one at a time and may make a mistake.
@Suite struct AtomicRunTests {
    private static let second: Int64 = 1_000_000_000
    private static let refusal = KeyResponse.failed(
        .unavailable(required: 2, available: 1, missing: [], outcome: .notApplied))

    private typealias Events = [(time: Int64, event: RunEvent)]

    private final class Node {
        var objects: [ByteBuffer: Object] = [:]
        private var epoch: UInt64 = 1

        /// Loses all keys. Like a real node, it does not use their dots again.
        func forget() {
            (objects, epoch) = ([:], epoch + 1)
        }

        func serve(_ request: KeyRequest, at time: Int64) -> KeyResponse {
            var operation = AtomicOperation(.none)
            if case .put(let put) = request {
                operation = AtomicOperation(.set(ByteBuffer(), contentType: "", .at(milliseconds: 1)))
                if case .value(let bytes, _) = put.content {
                    operation = AtomicOperation(.set(bytes, contentType: "", .never))
                }
            }
            if case .atomic(let command) = request { operation = command.operation }
            var evaluation = Evaluation(
                of: objects[request.key] ?? Object(), as: ActorID(node: NodeID(high: 1, low: epoch), epoch: 1),
                timestamp: .zero, wall: UInt64(time / 1_000_000), limits: SiblingLimits())
            let response = evaluation.apply(operation)
            objects[request.key] = evaluation.object
            return response
        }
    }

    /// Returns a run whose faults last from second 1 to second 16. With an odd seed, nodes never trust their disks.
    private static func run(
        seed: UInt64 = 2, _ events: Events = [],
        serve: @escaping (Node, KeyRequest, Int64) -> KeyResponse = { $0.serve($1, at: $2) }
    ) -> ModelRun {
        var options = RunOptions(seed: seed)
        (options.seconds, options.isAtomic) = (15, true)
        var run = ModelRun(options, uses: [.session], events: events)
        let node = Node()
        run.serveAtomically = { serve(node, $0, $1) }
        // Slow nodes get fewer requests, so a run takes less time.
        run.respond = { response, operation, _ in (response, operation < AtomicJudge.firstRequest ? second / 2 : 0) }
        return run
    }

    private static func broken(_ run: ModelRun) -> Invariant? {
        var run = run
        return run.run().violation?.invariant
    }

    private static func fault(_ kind: FaultKind, _ seconds: ClosedRange<Int64>) -> Events {
        [(seconds.lowerBound, true), (seconds.upperBound, false)].map {
            ($0 * second, .fault(kind: kind, number: 0, isBegin: $1, text: kind.rawValue))
        }
    }

    /// Returns the rule that is broken if the node loses all keys at this second.
    private static func brokenByLoss(at time: Int64, seed: UInt64 = 2, _ events: Events) -> Invariant? {
        var isLost = false
        return broken(
            run(seed: seed, events) { node, request, now in
                if !isLost, now > time * second {
                    isLost = true
                    node.forget()
                }
                return node.serve(request, at: now)
            })
    }

    @Test func `a correct node passes, and its record has the same counts`() throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID()).record").path
        defer { unlink(path) }
        var count = 0
        var run = Self.run { node, request, now in
            count += 1
            if count == 10 { return .failed(.timeout(required: 2, available: 1, outcome: .unknown)) }
            return count < 4 ? Self.refusal : node.serve(request, at: now)
        }
        let verdict = try run.run(record: path)
        #expect(verdict.hasPassed, "\(verdict.report)")
        #expect(verdict.report.contains("atomic operations: \(count - 4) done"))
        #expect(verdict.report.hasSuffix("3 not applied, 1 unknown"))
        var record = try RunRecord(path)
        #expect(try record.judged().report == verdict.report)
    }

    @Test func `an operation that is applied twice is found, with the story of its key`() {
        var run = Self.run { node, request, now in
            if now / Self.second == 5 { _ = node.serve(request, at: now) }
            return node.serve(request, at: now)
        }
        let violation = run.run().violation
        #expect(violation?.invariant == .atomicsAreLinearizable)
        #expect(violation?.story.contains { $0.hasPrefix(Story.mark) } == true)
    }

    @Test func `the final reads find keys that are lost after the last operation`() {
        #expect(Self.brokenByLoss(at: 45, []) == .atomicsAreLinearizable)
    }

    @Test func `failures after the faults, and those that a correct request cannot meet, are found`() {
        func broken(by response: KeyResponse, _ seconds: Range<Int64>) -> Invariant? {
            Self.broken(Self.run { seconds.contains($2 / Self.second) ? response : $0.serve($1, at: $2) })
        }
        #expect(broken(by: Self.refusal, 0..<26) == nil)
        #expect(broken(by: Self.refusal, 30..<33) == .goodput)
        #expect(broken(by: Self.refusal, 45..<1000) == .goodput)
        #expect(broken(by: .failed(.invalid("atomic operations")), 5..<6) == .failuresAreTyped)
    }

    @Test func `an operation without a response is found`() {
        var run = Self.run()
        run.respond = { response, operation, _ in
            operation == AtomicJudge.firstRequest ? nil : (response, Self.second / 2)
        }
        #expect(Self.broken(run) == .answeredInTime)
    }

    @Test func `a run in which too little is judged does not pass`() {
        #expect(Self.broken(Self.run(Self.fault(.clone, 1...35))) == .atomicsAreJudged)
    }

    @Test func `a restored disk excuses a loss only if its node may have trusted it`() {
        let restore: Events = [(4 * Self.second, .diskWentBack(host: 0))]
        #expect(Self.brokenByLoss(at: 4, restore + Self.fault(.pause, 3...8)) == .atomicsAreLinearizable)
        #expect(Self.brokenByLoss(at: 4, restore + Self.fault(.pause, 3...15)) == nil)
        #expect(Self.brokenByLoss(at: 4, seed: 3, restore + Self.fault(.pause, 3...15)) == .atomicsAreLinearizable)
        #expect(Self.brokenByLoss(at: 4, Self.fault(.replaceDisk, 3...15)) == .atomicsAreLinearizable)
    }

    @Test func `a clone excuses a loss, but not that of later keys`() {
        #expect(Self.brokenByLoss(at: 4, Self.fault(.clone, 3...6)) == nil)
        #expect(Self.brokenByLoss(at: 12, Self.fault(.clone, 3...6)) == .atomicsAreLinearizable)
    }

    @Test func `strict reads are excused only while a node may be catching up`() {
        func broken(at time: Int64) -> Invariant? {
            Self.broken(
                Self.run([(4 * Self.second, .diskWentBack(host: 0))]) { node, request, now in
                    guard case .get = request, (time...time + 1).contains(now / Self.second) else {
                        return node.serve(request, at: now)
                    }
                    return .absent
                })
        }
        #expect(broken(at: 5) == nil)
        #expect(broken(at: 9) == .atomicsAreLinearizable)
    }

    @Test func `a wrong clock ends what expiries and plain writes promise, and nothing else`() {
        var promises = AtomicPromises(trustsDisks: true)
        for (time, event) in Self.fault(.clock, 10...11) { _ = promises.note(event, at: time) }
        let checker = promises.checker(for: 0...12 * Self.second)
        #expect(checker.tolerance == nil && checker.endOfPlainWrites == 10 * Self.second && checker.end == .max)
        #expect(promises.checker(for: 0...Self.second).tolerance != nil)
    }
}
