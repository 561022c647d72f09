import Causality
import Coordinator
import StateMachines
import Testing

@testable import Consensus

@Suite struct EvaluationTests {
    private static let wall: UInt64 = 1000

    private func evaluation(of values: [String], expiry: UInt64 = 0) -> Evaluation {
        var object = Object()
        for (index, value) in values.enumerated() {
            object.write(
                .value(ByteBuffer(string: value), contentType: "text/plain"), expiry: expiry,
                timestamp: HybridTimestamp(milliseconds: UInt64(index)), seeing: .seen(CausalContext()), as: actor(9))
        }
        return Evaluation(
            of: object, as: actor(1), timestamp: .zero, wall: Self.wall, limits: SiblingLimits(valueBytes: 24))
    }

    private func set(_ text: String, _ expiry: Expiry? = .never) -> AtomicOperation.Change {
        .set(ByteBuffer(string: text), contentType: "", expiry)
    }

    @Test func `each write of a batch sees the one before it, and has a dot of its own`() {
        var evaluation = evaluation(of: [])
        let responses = [2, -5, 1].map { evaluation.apply(AtomicOperation(.increment($0))) }
        #expect(responses.map(describe) == ["wrote 2", "wrote -3", "wrote -2"])
        let counters = responses.map { response -> UInt64 in
            if case .written(let dot, _) = response { dot.counter } else { 0 }
        }
        #expect(counters == [1, 2, 3] && texts(of: evaluation.object) == ["-2"])
    }

    @Test(arguments: ["", "x", "+1", "01", "-0", " 1", "1.0", "9223372036854775808"])
    func `an increment of what is not an integer changes nothing`(text: String) {
        var evaluation = evaluation(of: [text])
        #expect(describe(evaluation.apply(AtomicOperation(.increment(1)))) == "value is not an integer or out of range")
        #expect(!evaluation.hasWritten)
    }

    @Test func `an overflow and a value beyond the limit change nothing`() {
        var evaluation = evaluation(of: ["9223372036854775807"])
        #expect(describe(evaluation.apply(AtomicOperation(.increment(1)))) == "increment or decrement would overflow")
        #expect(
            evaluation.apply(AtomicOperation(.append(ByteBuffer(string: "123456")))) == .failed(.tooLarge(limit: 24)))
        #expect(!evaluation.hasWritten)
    }

    @Test func `a change keeps the expiry and the media type unless it names them`() {
        var evaluation = evaluation(of: ["1"], expiry: 2000)
        #expect(describe(evaluation.apply(AtomicOperation(.append(ByteBuffer(string: "0"))))) == "wrote 2")
        _ = evaluation.apply(AtomicOperation(.increment(1)))
        #expect(
            evaluation.object.siblings.map(\.content) == [.value(ByteBuffer(string: "11"), contentType: "text/plain")])
        let changes = [
            set("a", nil), .expire(.after(milliseconds: 5)), .expire(.never), set("b", .at(milliseconds: 1001)),
        ]
        let expiries = changes.map { change in
            _ = evaluation.apply(AtomicOperation(change))
            return evaluation.object.siblings[0].expiry
        }
        #expect(expiries == [2000, 1005, 0, 1001])
        _ = evaluation.apply(AtomicOperation(.expire(.at(milliseconds: 1000))))
        #expect(evaluation.object.siblings.map(\.content) == [.tombstone])
    }

    @Test func `an operation writes only if its condition holds`() {
        let (old, other) = (ByteBuffer(string: "old"), ByteBuffer(string: "other"))
        let context = evaluation(of: ["old"]).object.context
        let conditions: [(AtomicOperation.Condition, present: Bool, absent: Bool)] = [
            (.always, true, true), (.absent, false, true), (.present, true, false), (.equals(old), true, false),
            (.equals(other), false, false), (.unchanged(since: context), true, false),
            (.unchanged(since: CausalContext()), false, true),
        ]
        for (condition, present, absent) in conditions {
            for (values, holds) in [(["old"], present), ([], absent)] {
                var evaluation = evaluation(of: values)
                let response = evaluation.apply(AtomicOperation(set("new"), if: condition))
                #expect(texts(of: evaluation.object) == (holds ? ["new"] : values), "\(condition)")
                #expect((response == .failed(.preconditionFailed)) == !holds)
            }
        }
    }

    @Test func `the old value is returned whether or not the operation writes`() {
        var evaluation = evaluation(of: [])
        let add = AtomicOperation(set("a"), if: .absent, returning: .oldValue)
        let take = AtomicOperation(.delete, returning: .oldValue)
        #expect(
            [add, add, take, take].map { describe(evaluation.apply($0)) } == ["wrote", "found a", "wrote a", "absent"])
    }

    @Test func `concurrent values are the last one, or a reason to refuse`() {
        var evaluation = evaluation(of: ["1", "5"])
        #expect(
            describe(evaluation.apply(AtomicOperation(.increment(1), siblings: .all))).contains("concurrent values"))
        #expect(describe(evaluation.apply(AtomicOperation(.none))) == "found 1 5")
        #expect(describe(evaluation.apply(AtomicOperation(.increment(1)))) == "wrote 6")
        #expect(texts(of: evaluation.object) == ["6"])
    }

    @Test(arguments: [(999, true), (1000, true), (1001, false)])
    func `an expired value is replaced by a tombstone`(expiry: UInt64, isExpired: Bool) {
        var evaluation = evaluation(of: ["lock"], expiry: expiry)
        _ = evaluation.apply(AtomicOperation(.none))
        #expect(evaluation.hasWritten == isExpired && evaluation.object.isDeleted(at: 0) == isExpired)
    }
}
