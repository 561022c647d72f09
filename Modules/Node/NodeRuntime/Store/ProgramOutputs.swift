import Coordinator
import NIOCore
import Synchronization

/// Bounds the memory of the large outputs of all programs that a node has run as a proposer. Thread-safe.
///
/// An output is kept until its write is chosen, and its client cannot know its size beforehand. Only here can one that
/// does not fit be refused without any effect.
final class ProgramOutputs: Sendable {
    /// The size up to which an output is not counted, in bytes. The gate bounds the number of programs.
    static let smallByteCount: Int = 16 << 10

    private let byteLimit: Int
    /// A reference to each large output. Once it is the only one, the output has been sent.
    private let outputs: Mutex<(buffers: [ByteBuffer], isWatched: Bool)> = Mutex(([], false))

    /// Creates a budget, which is raised if that is needed for four values.
    init(byteLimit: Int) {
        self.byteLimit = byteLimit
    }

    /// Returns an interpreter that throws instead of returning an output that does not fit.
    func limiting(_ interpreter: @escaping ProgramInterpreter) -> ProgramInterpreter {
        { (program, state) throws(RequestFailure) in
            let output: ByteBuffer = try interpreter(program, &state)
            guard output.readableBytes > Self.smallByteCount else { return output }
            let limit: Int = max(self.byteLimit, 4 * state.valueByteLimit)
            guard output.readableBytes <= limit else {
                throw .invalid("the reply would have more than \(limit) bytes, so the command had no effect")
            }
            guard self.keep(output, within: limit) else { throw .busy(retryAfterMilliseconds: 100) }
            return output
        }
    }

    private func keep(_ output: ByteBuffer, within limit: Int) -> Bool {
        outputs.withLock { outputs in
            Self.removeSent(from: &outputs.buffers)
            guard outputs.buffers.reduce(output.readableBytes, { $0 + $1.capacity }) <= limit else { return false }
            outputs.buffers.append(output)
            if !exchange(&outputs.isWatched, with: true) { Task { await self.watch() } }
            return true
        }
    }

    /// Frees the outputs that have been sent, even if no further program follows. Returns when none is left.
    private func watch() async {
        var isWatched: Bool = true
        while isWatched {
            try? await Task.sleep(for: .milliseconds(100))
            isWatched = outputs.withLock { outputs in
                Self.removeSent(from: &outputs.buffers)
                outputs.isWatched = !outputs.buffers.isEmpty
                return outputs.isWatched
            }
        }
    }

    private static func removeSent(from buffers: inout [ByteBuffer]) {
        for index in buffers.indices.reversed() where buffers[index].modifyIfUniquelyOwned({ _ in true }) == true {
            buffers.remove(at: index)
        }
    }
}
