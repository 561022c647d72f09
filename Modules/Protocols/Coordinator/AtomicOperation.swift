import Causality
import StateMachines

/// A function of a key's value, which is applied at most once, and in one order with all others of the key.
///
/// | response | means |
/// |---|---|
/// | `written` | It has written. The object has the value that it returns, if any. |
/// | `found`, `absent` | It has written nothing. The object is the key's for a read, and else has the old value. |
/// | `preconditionFailed` | It has written nothing, and was not asked for the old value. |
/// | another failure | It was not applied, or its outcome is unknown. |
///
/// It is a class so that it takes one word in the writes that are not atomic.
package final class AtomicOperation: Equatable, Sendable {
    /// What the key must be like for the change to be made.
    package enum Condition: Equatable, Sendable {
        case always
        /// The key has no value.
        case absent
        /// The key has a value.
        case present
        /// The value has these bytes.
        case equals(ByteBuffer)
        /// The key was not written since a reader got this context.
        case unchanged(since: CausalContext)
    }

    /// What becomes of the value. All but a set keep its media type, and its expiry unless they name one.
    package enum Change: Equatable, Sendable {
        /// Nothing: the operation is a read.
        case none
        /// Another value. Without an expiry, it inherits that of the old one.
        case set(ByteBuffer, contentType: String, Expiry?)
        /// No value. Writes nothing if there is none.
        case delete
        /// The same value with another expiry. Writes nothing if there is none, or if it would stay without an expiry.
        case expire(Expiry)
        /// The sum with a decimal integer of 64 bits, or with 0 if there is no value. Returns the sum.
        case increment(Int64)
        /// The value with these bytes at its end. Returns the new length in decimal.
        case append(ByteBuffer)
    }

    /// How an operation reads a key that has concurrent values. A write replaces all of them.
    package enum Siblings: Equatable, Sendable {
        /// The value is that of the last write, as for Redis clients.
        case latest
        /// Each counts as a value, and an operation that needs the bytes of the value fails.
        case all
    }

    package let change: Change
    package let condition: Condition
    package let siblings: Siblings
    /// Whether the operation returns the value that it has found.
    package let returnsOldValue: Bool

    package init(
        _ change: Change, if condition: Condition = .always, siblings: Siblings = .latest, returnsOldValue: Bool = false
    ) {
        self.change = change
        self.condition = condition
        self.siblings = siblings
        self.returnsOldValue = returnsOldValue
    }

    package static func == (left: AtomicOperation, right: AtomicOperation) -> Bool {
        left.change == right.change && left.condition == right.condition && left.siblings == right.siblings
            && left.returnsOldValue == right.returnsOldValue
    }
}
