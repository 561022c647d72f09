import Causality
import Coordinator
import StateMachines

/// What a key must be like for an atomic put or delete to take effect. An expired value counts as deleted.
public struct AtomicCondition: Equatable, Sendable {
    let test: AtomicOperation.Condition
    /// The context as it was given, which also tells its key.
    var token: ContextToken?

    /// Holds always. The write still has its place in the order of the key's atomic operations.
    public static let always = AtomicCondition(test: .always)
    /// Holds if the key has no value.
    public static let absent = AtomicCondition(test: .absent)
    /// Holds if the key has a value.
    public static let present = AtomicCondition(test: .present)

    /// Holds if the value has these bytes. If the key has siblings, the operation is not applied.
    public static func equals(_ value: ByteBuffer) -> AtomicCondition {
        AtomicCondition(test: .equals(value))
    }

    /// Holds if the value is this text in UTF-8. If the key has siblings, the operation is not applied.
    public static func equals(_ value: String) -> AtomicCondition {
        equals(ByteBuffer(string: value))
    }

    /// Holds if the key has not changed since the read or the write that returned this context.
    public static func unchanged(since token: ContextToken) -> AtomicCondition {
        AtomicCondition(test: .unchanged(since: token.context), token: token)
    }
}
