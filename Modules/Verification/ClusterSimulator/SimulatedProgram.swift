import Causality
import Coordinator
import StateMachines

/// Programs that do what some built-in atomic operations do, so that one checker judges both.
///
/// A program is a byte for its ``Kind``, and its argument. An empty output stands for none: no value is empty.
enum SimulatedProgram {
    private enum Kind: UInt8 {
        case increment, append
        /// Deletes the value if it equals the argument, or if that is empty. The output is the old value.
        case take
    }

    /// Returns a request for a program with the same effect, if there is one.
    static func request(like request: KeyRequest) -> KeyRequest? {
        guard case .atomic(let command) = request, !command.operation.needsVote else { return nil }
        let operation: AtomicOperation = command.operation
        let (kind, argument): (Kind, ByteBuffer)
        switch (operation.change, operation.condition, operation.returned) {
        case (.increment(1, .never), .always, .result): (kind, argument) = (.increment, ByteBuffer())
        case (.append(let suffix), .always, .result): (kind, argument) = (.append, suffix)
        case (.delete, .always, .oldValue): (kind, argument) = (.take, ByteBuffer())
        case (.delete, .equals(let token), .oldValue): (kind, argument) = (.take, token)
        default: return nil
        }
        var program = ByteBuffer(integer: kind.rawValue)
        program.writeImmutableBuffer(argument)
        return .atomic(AtomicCommand(AtomicOperation(.program(program)), on: command.key, timeout: command.timeout))
    }

    /// Returns the response that the built-in operation would have had.
    static func response(like response: KeyResponse) -> KeyResponse {
        guard case .returned(let output, _, let dot) = response, output.readableBytes == 0 else { return response }
        return dot.map { .written(dot: $0, object: nil) } ?? .absent
    }

    static let interpreter: ProgramInterpreter = { (program, state) throws(RequestFailure) in
        var (argument, value) = (program, state.value ?? ProgramState.Value(ByteBuffer()))
        switch argument.readInteger().flatMap(Kind.init) {
        case .increment:
            value.bytes = ByteBuffer(string: String((Int(String(buffer: value.bytes)) ?? 0) + 1))
            state.value = value
            return value.bytes
        case .append:
            value.bytes.writeImmutableBuffer(argument)
            state.value = value
            return ByteBuffer(string: String(value.bytes.readableBytes))
        case .take:
            if argument.readableBytes == 0 || argument == value.bytes { state.value = nil }
            return value.bytes
        case nil:
            throw .invalid("not a program of the simulator")
        }
    }
}
