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
        return evaluation(of: object)
    }

    private func evaluation(of object: Object) -> Evaluation {
        Evaluation(of: object, as: actor(1), timestamp: .zero, wall: Self.wall, limits: SiblingLimits(valueBytes: 24))
    }

    private func plain(_ text: String) -> Sibling.Content {
        .value(ByteBuffer(string: text), contentType: "text/plain")
    }

    private func set(_ text: String, _ expiry: Expiry? = .never) -> AtomicOperation.Change {
        .set(ByteBuffer(string: text), contentType: "", expiry)
    }

    @Test func `each write of a batch sees the one before it, and has a dot of its own`() {
        var evaluation = evaluation(of: [])
        let responses = [2, -5, 1].map { evaluation.apply(AtomicOperation(.increment($0))) }
        #expect(responses.map(describe) == ["wrote 2", "wrote -3", "wrote -2"])
        let counters = responses.map { $0.dot?.counter }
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

    @Test func `a value that a reader has found expired is gone, although the proposer's clock is behind`() {
        var evaluation = evaluation(of: ["lock"], expiry: 2000)
        #expect(describe(evaluation.apply(AtomicOperation(.none, readerTime: 1999))) == "found lock")
        #expect(!evaluation.hasWritten)
        #expect(describe(evaluation.apply(AtomicOperation(.none, readerTime: 2000))) == "found")
        #expect(evaluation.hasWritten && evaluation.object.siblings.map(\.content) == [.tombstone])
    }

    @Test func `only an increment that creates the value gives it an expiry`() {
        let increment = AtomicOperation(.increment(1, ifNew: .after(milliseconds: 5)))
        let cases: [([String], UInt64, after: UInt64)] = [
            ([], 0, 1005), (["1"], 0, 0), (["1"], 2000, 2000), (["1"], 1000, 1005),
        ]
        for (values, before, after) in cases {
            var evaluation = evaluation(of: values, expiry: before)
            _ = evaluation.apply(increment)
            #expect(evaluation.object.siblings.map(\.expiry) == [after], "\(values) until \(before)")
        }
    }

    @Test func `a condition on the expiry includes both ends, takes never for the last time, and needs a value`() {
        let cases: [([String], UInt64, ClosedRange<UInt64>, holds: Bool)] = [
            (["a"], 2000, 2000...2000, true), (["a"], 2000, 0...1999, false), (["a"], 2000, 2001...UInt64.max, false),
            (["a"], 0, UInt64.max...UInt64.max, true), (["a"], 0, 0...(.max - 1), false),
            ([], 0, 0...UInt64.max, false), (["a"], 1000, 0...UInt64.max, false),
        ]
        for (values, expiry, times, holds) in cases {
            var evaluation = evaluation(of: values, expiry: expiry)
            let response = evaluation.apply(AtomicOperation(set("b"), if: .expires(within: times)))
            #expect(describe(response) == (holds ? "wrote" : describe(.failed(.preconditionFailed))), "\(times)")
        }
    }

    @Test func `an operation can return the key as it has left it`() throws {
        var evaluation = evaluation(of: ["1", "5"], expiry: 2000)
        let response = evaluation.apply(AtomicOperation(.increment(1), returning: .object))
        let dot = try #require(evaluation.object.siblings.first?.dot)
        #expect(response == .written(dot: dot, object: evaluation.object))
        #expect(evaluation.object.context.entryCount == 2 && evaluation.object.siblings.map(\.expiry) == [2000])
    }

    @Test func `a delete counts the value that its client could see, and removes hidden ones too`() {
        var visible = evaluation(of: ["a"])
        #expect(describe(visible.apply(AtomicOperation(.delete))) == "wrote 1")
        #expect(visible.apply(AtomicOperation(.delete)) == .failed(.preconditionFailed))

        var object = evaluation(of: ["a"]).object
        object.write(
            .tombstone, timestamp: HybridTimestamp(milliseconds: 5), seeing: .seen(CausalContext()), as: actor(8))
        var hidden = evaluation(of: object)
        #expect(describe(hidden.apply(AtomicOperation(.delete))) == "wrote 0")
        #expect(hidden.object.siblings.map(\.content) == [.tombstone])
    }

    @Test func `concurrent values refuse exactly the operations that depend on one of them`() {
        let bytes = ByteBuffer(string: "1")
        let refused = [
            AtomicOperation(set("a", nil), siblings: .all), AtomicOperation(.expire(.never), siblings: .all),
            AtomicOperation(.delete, if: .equals(bytes), siblings: .all),
            AtomicOperation(.delete, if: .expires(within: 0...UInt64.max), siblings: .all),
            AtomicOperation(.delete, siblings: .all, returning: .oldValue),
        ]
        let applied = [
            AtomicOperation(set("a"), if: .present, siblings: .all),
            AtomicOperation(.delete, siblings: .all, returning: .object),
        ]
        for operation in refused + applied {
            var evaluation = evaluation(of: ["1", "5"])
            let isRefused = describe(evaluation.apply(operation)).contains("concurrent values")
            #expect(isRefused == refused.contains(operation) && evaluation.hasWritten != isRefused)
        }
    }

    @Test func `a structured value refuses exactly the operations that take it for bytes`() {
        let (bytes, expiry) = (ByteBuffer(string: "1"), Expiry.at(milliseconds: 2000))
        let refused = [
            AtomicOperation(.increment(1)), AtomicOperation(.append(bytes)),
            AtomicOperation(.delete, if: .equals(bytes)),
            AtomicOperation(set("a"), returning: .oldValue), AtomicOperation(.expire(expiry), returning: .oldValue),
        ]
        let applied = [AtomicOperation(set("a", nil)), AtomicOperation(.delete), AtomicOperation(.expire(expiry))]
        for operation in refused + applied {
            var evaluation = evaluation(of: [])
            let type = ProgramState.Value.structuredTypePrefix + "list"
            _ = evaluation.apply(AtomicOperation(.set(bytes, contentType: type, .never)))
            let isRefused = evaluation.apply(operation) == .failed(.valueIsStructured)
            #expect(isRefused == refused.contains(operation), "\(operation.change)")
        }
    }

    @Test func `a read finds no key that was never written, and no value that has expired beside another`() {
        var empty = evaluation(of: [])
        #expect(empty.apply(AtomicOperation(.none)) == .absent)

        var object = evaluation(of: ["old"], expiry: 1000).object
        object.write(plain("new"), timestamp: .zero, seeing: .seen(CausalContext()), as: actor(8))
        var mixed = evaluation(of: object)
        #expect(describe(mixed.apply(AtomicOperation(.none))) == "found new")
    }

    @Test func `taking the expiry from a value without one writes nothing`() {
        var evaluation = evaluation(of: ["a"])
        #expect(evaluation.apply(AtomicOperation(.expire(.never))) == .failed(.preconditionFailed))
    }

    @Test(arguments: [SiblingLimits(), .ofGroups])
    func `only the head of a group hides a loss mark beside its value`(limits: SiblingLimits) {
        var object = Object()
        for bytes in [AtomicOperation.lossMark, ByteBuffer(string: "a")] {
            object.write(.value(bytes, contentType: ""), timestamp: .zero, seeing: .seen(CausalContext()), as: actor(9))
        }
        var run = Evaluation(of: object, as: actor(1), timestamp: .zero, wall: Self.wall, limits: limits)
        _ = run.apply(AtomicOperation(set("b"), if: .equals(ByteBuffer(string: "a")), siblings: .all))
        #expect(run.hasWritten == limits.isOfGroups)
    }
}
