import Coordinator
import StateMachines

/// What the function of a command works with: its arguments, and the value of its key.
struct Invocation {
    let name: String
    /// The name, the key, and the rest. Their number fits the command's arity.
    let arguments: [ByteBuffer]
    let value: any KeyValue

    subscript(index: Int) -> ByteBuffer { arguments[index] }

    /// Returns an optional argument.
    func argument(_ index: Int) -> ByteBuffer? { index < arguments.count ? arguments[index] : nil }

    /// Returns the values of the keys in all arguments after the name.
    func values() throws -> [any KeyValue] { try arguments.dropFirst().map(value.neighbour) }

    func meets(_ condition: AtomicOperation.Condition) throws -> Bool {
        switch condition {
        case .always: true
        case .absent: !value.exists
        case .present: value.exists
        case .equals(let expected): try value.string() == expected
        case .expires(let times): value.exists && times.contains(value.expiry == 0 ? .max : value.expiry)
        case .unchanged: preconditionFailure("an option of '\(name)' has become the condition of a WATCH")
        }
    }
}
