import Causality
import Coordinator
import StateMachines
import Testing

@testable import Histories

@Suite struct AtomicCheckerTests {
    private static let second: Int64 = 1_000_000_000
    private static let unknown = KeyResponse.failed(.timeout(required: 2, available: 1, outcome: .unknown))
    private static let notApplied = KeyResponse.failed(.busy(retryAfterMilliseconds: 1))
    private static let read = AtomicCall.Kind.strictRead(.quorum)
    private static let increment = AtomicCall.Kind.atomic(AtomicOperation(.increment(1)))

    private typealias Call = (kind: AtomicCall.Kind, seconds: ClosedRange<Int64>, response: KeyResponse)

    private static func set(_ text: String, if condition: AtomicOperation.Condition = .always, for seconds: UInt64 = 0)
        -> AtomicCall.Kind
    {
        let expiry: Expiry = seconds == 0 ? .never : .after(milliseconds: seconds * 1000)
        return .atomic(AtomicOperation(.set(ByteBuffer(string: text), contentType: "", expiry), if: condition))
    }

    private static func written(_ number: UInt64, _ text: String? = nil) -> KeyResponse {
        let dot = Sibling(number, nil).dot
        return text.map { .returned(ByteBuffer(string: $0), dot: dot) } ?? .written(dot: dot, object: nil)
    }

    private static func found(_ number: UInt64, _ text: String) -> KeyResponse {
        .found(Object(Sibling(number, ByteBuffer(string: text))))
    }

    private static func key(_ calls: [Call], _ model: AtomicKey.Model = .log) -> AtomicKey {
        var key = AtomicKey(model, number: 0)
        key.calls = calls.map {
            AtomicCall(
                kind: $0.kind, began: $0.seconds.lowerBound * second, ended: $0.seconds.upperBound * second,
                response: $0.response)
        }
        return key
    }

    private static func broken(_ calls: Call..., in model: AtomicKey.Model = .log) -> Invariant? {
        AtomicChecker().check(key(calls, model))?.invariant
    }

    /// Returns whether calls pass in a cluster with faults, and in one without.
    private static func passes(_ calls: [Call], in model: AtomicKey.Model = .log) -> [Bool] {
        [false, true].map { isHealthy in
            var checker = AtomicChecker()
            checker.isHealthy = isHealthy
            return checker.check(key(calls, model)) == nil
        }
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func `a correct cluster passes`(seed: UInt64) {
        let keys = AtomicCluster.run(seed: seed)
        #expect(keys.flatMap(\.calls).count { $0.outcome == .unknown } > 20)
        for key in keys { #expect(AtomicChecker().check(key)?.what == nil) }
    }

    @Test func `a cluster that makes a mistake does not pass`() {
        for mistake in AtomicCluster.Mistake.allCases {
            let rules = AtomicCluster.run(making: mistake, seed: 1).lazy.map { AtomicChecker().check($0)?.invariant }
            #expect(rules.contains(.atomicsAreLinearizable), "\(mistake)")
        }
    }

    @Test func `calls are in the order of their times, unless they overlap`() {
        let first: Call = (Self.increment, 0...2, Self.written(2, "2"))
        #expect(Self.broken(first, (Self.increment, 1...4, Self.written(1, "1"))) == nil)
        #expect(Self.broken(first, (Self.increment, 3...4, Self.written(1, "1"))) == .atomicsAreLinearizable)
    }

    @Test func `an unknown operation takes effect at most once and after its beginning, and a refused one never`() {
        let lost: Call = (Self.increment, 2...3, Self.unknown)
        #expect(Self.broken(lost, (Self.read, 4...5, .absent), (Self.read, 98...99, Self.found(1, "1"))) == nil)
        #expect(Self.broken(lost, (Self.read, 4...5, Self.found(1, "2"))) == .atomicsAreLinearizable)
        #expect(Self.broken((Self.read, 0...1, Self.found(1, "1")), lost) == .atomicsAreLinearizable)
        #expect(
            Self.broken((Self.increment, 0...1, Self.notApplied), (Self.read, 2...3, Self.found(1, "1")))
                == .atomicsAreLinearizable)
    }

    @Test func `a value expires around its time, and stays expired`() {
        let lock: Call = (Self.set("a", if: .absent, for: 10), 0...1, Self.written(1))
        let held = Self.found(1, "a")
        #expect(Self.broken(lock, (Self.read, 8...8, .absent)) == nil)
        #expect(Self.broken(lock, (Self.read, 13...13, held)) == nil)
        #expect(Self.broken(lock, (Self.read, 7...7, .absent)) == .atomicsAreLinearizable)
        #expect(Self.broken(lock, (Self.read, 14...14, held)) == .atomicsAreLinearizable)
        #expect(Self.broken(lock, (Self.read, 9...9, .absent), (Self.read, 10...10, held)) == .atomicsAreLinearizable)
    }

    @Test func `a plain write takes effect once, and a weak one ends the judgement`() {
        let put = AtomicCall.Kind.plainWrite(ByteBuffer(string: "a"))
        let seen: Call = (Self.read, 1...1, Self.found(1, "a"))
        let replaced: Call = (Self.set("b"), 2...2, Self.written(2))
        let again: Call = (Self.read, 4...4, Self.found(3, "a"))
        #expect(Self.broken((put, 0...3, Self.written(1)), seen, replaced, in: .mixed) == nil)
        #expect(
            Self.broken((put, 0...3, Self.written(3)), seen, replaced, again, in: .mixed) == .atomicsAreLinearizable)
        #expect(Self.broken((put, 0...1, Self.unknown), (Self.read, 4...4, Self.found(3, "c")), in: .mixed) == nil)
    }

    @Test func `a delete that finds nothing may write only beside plain writes`() {
        let take: Call = (.atomic(AtomicOperation(.delete, returning: .oldValue)), 2...3, Self.written(2))
        #expect(Self.broken(take) == .atomicsAreLinearizable)
        #expect(Self.broken((.plainWrite(nil), 0...1, Self.written(1)), take, in: .mixed) == nil)
        let put: Call = (.plainWrite(ByteBuffer(string: "a")), 0...1, Self.written(1))
        #expect(Self.broken(put, take, in: .mixed) == .atomicsAreLinearizable)
    }

    @Test func `a read that is strict for registers may miss a vote only under faults, and never shows an old one`() {
        let writes: [Call] = [(Self.set("a"), 0...1, Self.written(1)), (Self.set("b"), 2...3, Self.written(2))]
        func rules(_ size: QuorumSize, _ response: KeyResponse, in model: AtomicKey.Model = .log) -> [Bool] {
            Self.passes(writes + [(.registerRead(size), 4...5, response)], in: model)
        }
        #expect(rules(.one, Self.found(2, "b")) == [true, true])
        #expect(rules(.one, Self.found(1, "a")) == [false, false])
        #expect(rules(.one, Self.found(1, "a"), in: .mixed) == [false, false])
        #expect(rules(.one, .absent) == [true, true])
        #expect(rules(.quorum, .absent) == [true, false])
        #expect(rules(.quorum, Self.found(9, "plain"), in: .mixed) == [true, true])
    }

    @Test func `a delete that needs a vote misses one only under faults, and then has no effect`() {
        let write: Call = (Self.set("a"), 0...1, Self.written(1))
        let delete = AtomicCall.Kind.atomic(AtomicOperation(.delete, needsVote: true))
        #expect(Self.passes([write, (delete, 2...3, .absent)]) == [true, false])
        #expect(Self.passes([write, (delete, 2...3, .absent), (Self.read, 4...5, .absent)]) == [false, false])
        #expect(Self.passes([write, (delete, 2...3, Self.found(1, "a"))]) == [false, false])
    }

    /// Returns a key that has these calls. The cut lasts from second 10 to second 100.
    private static func cutKey(_ calls: Call...) -> (key: CutKey, cut: Range<Int64>) {
        var key = CutKey(name: "key")
        for (kind, seconds, response) in calls {
            key.record(
                kind, at: 0, during: seconds.lowerBound * second...seconds.upperBound * second, response: response)
        }
        return (key, 10 * second..<100 * second)
    }

    @Test func `a condition that passes twice is found`() {
        func rule(second response: KeyResponse) -> Invariant? {
            let (key, cut) = Self.cutKey(
                (Self.set("a", if: .absent), 10...11, Self.written(1)), (Self.set("b", if: .absent), 20...21, response))
            return key.checkConditions(during: cut)?.invariant
        }
        #expect(rule(second: Self.written(2)) == .conditionsPassOnce)
        #expect(rule(second: Self.notApplied) == nil)
    }

    @Test func `a renewal that undoes a write of the other side is found`() {
        func rule(reading text: String) -> Invariant? {
            let (key, cut) = Self.cutKey(
                (.plainWrite(ByteBuffer(string: "old")), 0...1, Self.written(1)),
                (.plainWrite(ByteBuffer(string: "new")), 10...11, Self.written(2)),
                (.atomic(AtomicOperation(.append(ByteBuffer(string: "+")))), 20...21, Self.written(3, "4")),
                (Self.read, 100...101, Self.found(2, text)))
            return key.checkOrder(during: cut)?.invariant
        }
        #expect(rule(reading: "new") == nil && rule(reading: "new+") == nil)
        #expect(rule(reading: "old+") == .commandsHaveAnOrder)
    }

    @Test func `responses after the end are not judged`() {
        let key = Self.key([(Self.increment, 0...3, Self.written(1, "7")), (Self.read, 1...1, Self.found(1, "1"))])
        var checker = AtomicChecker()
        #expect(checker.check(key) != nil)
        checker.end = 2 * Self.second
        #expect(checker.check(key) == nil)
    }

    @Test func `a dot of two atomic writes or two values is found`() {
        let first: Call = (Self.set("a"), 0...1, Self.written(1))
        #expect(Self.broken(first, (Self.set("b"), 2...3, Self.written(1))) == .atomicDotsUnique)
        #expect(Self.broken(first, (.sloppyRead, 2...3, Self.found(1, "b"))) == .atomicDotsUnique)
        #expect(Self.broken(first, (.sloppyRead, 2...3, Self.found(2, "b"))) == nil)
    }

    @Test func `a search that reaches its limit does not pass`() {
        var checker = AtomicChecker()
        checker.workLimit = 1
        let key = Self.key([(Self.set("a"), 0...1, Self.written(1)), (Self.set("b"), 2...3, Self.written(2))])
        #expect(checker.check(key)?.invariant == .orderIsDecided)
    }

    @Test func `a value of unknown appends is explained early, however many others could give its length`() {
        func append(_ text: String) -> AtomicCall.Kind { .atomic(AtomicOperation(.append(ByteBuffer(string: text)))) }
        let unseen: [Call] = Array(repeating: (append("-"), 0...1, Self.unknown), count: 100)
        let seen: [Call] = "abcdefgh".map { (append(String($0)), 2...3, Self.unknown) }
        var checker = AtomicChecker()
        checker.workLimit = 100
        #expect(checker.check(Self.key(unseen + seen + [(Self.read, 4...5, Self.found(1, "hgfedcba"))])) == nil)
    }

    @Test func `a failure without a fault is found`() {
        let checker = AtomicChecker()
        #expect(checker.checkSuccess(Self.key([(Self.set("a"), 0...1, .failed(.preconditionFailed))])) == nil)
        for response in [Self.unknown, Self.notApplied] {
            let key = Self.key([(Self.increment, 0...1, response)])
            #expect(checker.checkSuccess(key)?.invariant == .healthyCallsSucceed)
        }
    }

    @Test func `the story marks the call that no order explains`() throws {
        let key = Self.key([(Self.set("a"), 0...1, Self.written(1)), (Self.read, 3...4, .absent)])
        let violation = try #require(AtomicChecker().check(key))
        let story = key.story(of: violation, incidents: [(2 * Self.second, "a crash")])
        #expect(story.map { $0.hasPrefix(Story.mark) } == [false, false, true])
        #expect(story[1].hasSuffix("a crash"))
    }

    /// Tries every order, without any reduction.
    private static func hasOrder(_ steps: [AtomicStep], _ value: AtomicStep.Value?) -> Bool {
        guard let deadline = steps.filter({ $0.report != .unknown }).map(\.ended).min() else { return true }
        if let expiry = value?.expiry, expiry.lowerBound <= deadline, hasOrder(steps, nil) { return true }
        return steps.indices.contains { index in
            guard steps[index].began <= deadline, case .leaves(let next) = steps[index].apply(to: value) else {
                return false
            }
            var rest = steps
            rest.remove(at: index)
            return hasOrder(rest, next)
        }
    }

    @Test func `the search agrees with one that tries every order`() {
        var verdicts: [Bool] = []
        for seed in 0..<2000 as Range<UInt64> {
            var generator = SeededGenerator(seed: seed)
            let calls = (0..<6).map { (began: Int64) -> Call in
                let texts = ["a", "b", "c", "ab", "ba"]
                let text = texts[Int(generator.below(5))]
                let bytes = ByteBuffer(string: texts[Int(generator.below(3))])
                let choices: [(AtomicCall.Kind, KeyResponse)] = [
                    (Self.read, Self.found(1, text)), (Self.read, .absent),
                    (Self.set(text, for: generator.below(3)), Self.written(1)),
                    (Self.set(text, if: .absent), .failed(.preconditionFailed)),
                    (Self.set(text, if: .equals(bytes)), Self.written(1)),
                    (.atomic(AtomicOperation(.append(bytes))), Self.written(1, "\(1 + generator.below(2))")),
                    (.atomic(AtomicOperation(.delete)), Self.written(1)),
                ]
                let (kind, response) = choices[Int(generator.below(7))]
                let end = began + Int64(generator.below(4))
                return (kind, began...end, generator.chance(1, in: 2) ? Self.unknown : response)
            }
            let key = Self.key(calls)
            let expected = Self.hasOrder(key.calls.compactMap { AtomicStep($0, until: .max, tolerance: 0) }, nil)
            #expect(
                (OrderSearch(key.calls, tolerance: 0).run(limit: .max) == .linearizable) == expected, "seed \(seed)")
            verdicts.append(expected)
        }
        #expect((400...1600).contains(verdicts.count { $0 }))
    }
}
