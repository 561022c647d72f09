import Coordinator
import NIOCore
import RedisCommands

/// An atomic operation that needs no program, and the way in which a command reports its outcome.
struct Update {
    enum Output {
        case ok
        /// 1 if anything was written, otherwise 0.
        case changed
        /// The value before the change, or null.
        case oldValue
        /// The result of the change, or 0 if nothing was written.
        case integer
    }

    let operation: AtomicOperation
    private let output: Output

    init(_ change: AtomicOperation.Change, returning output: Output, needsVote: Bool = false) {
        operation = AtomicOperation(change, returning: output == .oldValue ? .oldValue : .result, needsVote: needsVote)
        self.output = output
    }

    var kind: OperationOrder.Kind {
        switch operation.change {
        case .delete: .atomic("del")
        case .expire: .expiry
        default: .atomic("set")
        }
    }

    /// Returns the reply, given the value in the node's response.
    func reply(isWritten: Bool, with value: ByteBuffer?) -> Reply {
        switch output {
        case .ok: .ok
        case .changed: .integer(isWritten ? 1 : 0)
        case .oldValue: .optional(value)
        case .integer: .integer(value?.decimal ?? 0)
        }
    }
}
