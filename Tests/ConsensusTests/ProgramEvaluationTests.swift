import Causality
import Coordinator
import StateMachines
import Testing

@testable import Consensus

@Suite struct ProgramEvaluationTests {
    /// Does what the program names. The output has the value that it has found.
    private static let interpreter: ProgramInterpreter = { (program, state) throws(RequestFailure) in
        let found = state.value.map { "\(String(buffer: $0.bytes)):\($0.contentType):\($0.expiry)" } ?? "nothing"
        let output = ByteBuffer(string: found)
        switch String(buffer: program) {
        case "read": break
        case "delete": state.value = nil
        case "grow": state.value = .init(ByteBuffer(repeating: 0, count: state.valueByteLimit + 1))
        case let text:
            state.value = .init(program, contentType: "new", expiry: state.wall + 5)
            if text == "fail" { throw .invalid("failed") }
        }
        return output
    }

    private func evaluation(of value: String?, interpreter: ProgramInterpreter? = interpreter) -> Evaluation {
        var object = Object()
        if let value {
            object.write(
                .value(ByteBuffer(string: value), contentType: "old"), expiry: 2000, timestamp: .zero,
                seeing: .seen(CausalContext()), as: actor(9))
        }
        return Evaluation(
            of: object, as: actor(1), timestamp: .zero, wall: 1000, limits: SiblingLimits(valueBytes: 24),
            interpreter: interpreter)
    }

    private func program(_ text: String, if condition: AtomicOperation.Condition = .always) -> AtomicOperation {
        AtomicOperation(.program(ByteBuffer(string: text)), if: condition)
    }

    @Test func `each program sees the value of those before it`() {
        var evaluation = evaluation(of: "a")
        #expect(
            ["b", "read", "delete", "read"].map { describe(evaluation.apply(program($0))) } == [
                "wrote a:old:2000", "found b:new:1005", "wrote b:new:1005",
                "found nothing",
            ])
        #expect(evaluation.object.siblings.map(\.content) == [.tombstone])
    }

    @Test func `a program that reads, or deletes what is not there, writes nothing`() {
        var (present, absent) = (evaluation(of: "a"), evaluation(of: nil))
        #expect(describe(present.apply(program("read"))) == "found a:old:2000" && !present.hasWritten)
        #expect(describe(absent.apply(program("delete"))) == "found nothing" && !absent.hasWritten)
    }

    @Test func `a program that fails or leaves too much writes nothing`() {
        var evaluation = evaluation(of: "a")
        #expect(evaluation.apply(program("fail")) == .failed(.invalid("failed")))
        #expect(evaluation.apply(program("grow")) == .failed(.tooLarge(limit: 24)))
        #expect(describe(evaluation.apply(program("read"))) == "found a:old:2000" && !evaluation.hasWritten)
    }

    @Test func `a program runs only if its condition holds`() {
        var evaluation = evaluation(of: "a")
        #expect(evaluation.apply(program("b", if: .unchanged(since: CausalContext()))) == .failed(.preconditionFailed))
        let context = evaluation.object.context
        #expect(describe(evaluation.apply(program("b", if: .unchanged(since: context)))) == "wrote a:old:2000")
    }

    @Test func `a program fails without an interpreter`() {
        var evaluation = evaluation(of: "a", interpreter: nil)
        #expect(describe(evaluation.apply(program("b"))).hasSuffix("runs no programs") && !evaluation.hasWritten)
    }
}
