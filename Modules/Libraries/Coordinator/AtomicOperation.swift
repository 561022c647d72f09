import Causality
import StateMachines

/// A function of a key's value, which is applied at most once, and in one order with all others of the key.
///
/// | response | means |
/// |---|---|
/// | `returned` | It has run, and has something to return (``Returned``). It has written if there is a dot. |
/// | `written` | It has written, and returns nothing or the object. |
/// | `preconditionFailed` | It has written nothing, and was not asked for the old value. |
/// | `found` | It is a read, or has only read (``needsVote``), and this is the key. |
/// | `absent` | It has written nothing, and the key has no value. |
/// | another failure | It was not applied, or its outcome is unknown. |
///
/// It is a class so that it takes one word in a request.
package final class AtomicOperation: Equatable, Sendable {
    /// The value with which a plain write replaces the damaged copies of a group's head. That write can be late or
    /// repeated, so an operation sees it only once, and not beside another value.
    package static let lossMark: ByteBuffer = ClosedKeys.prefix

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
        /// The key has a value that expires at one of these times, in milliseconds since 1970. Never is `UInt64.max`.
        case expires(within: ClosedRange<UInt64>)
    }

    /// What becomes of the value. All but a set keep its media type, and its expiry unless they name one.
    package enum Change: Equatable, Sendable {
        /// Nothing: the operation is a read.
        case none
        /// Another value. Without an expiry, it inherits that of the old one.
        case set(ByteBuffer, contentType: String, Expiry?)
        /// No value. Writes nothing if there is none. The result is 1, or 0 if a later delete had hidden all values.
        case delete
        /// The same value with another expiry. Writes nothing if there is none, or if it would stay without an expiry.
        case expire(Expiry)
        /// The sum with a decimal integer of 64 bits, or with 0 if there is no value. The result is the sum.
        case increment(Int64, ifNew: Expiry = .never)
        /// The value with these bytes at its end. The result is the new length.
        case append(ByteBuffer)
        /// What the proposer's ``ProgramInterpreter`` makes of the value. The result is the program's output, which
        /// the response has even if nothing is written.
        case program(ByteBuffer)
    }

    /// How an operation reads a key that has concurrent values. A write replaces all of them.
    package enum Siblings: Equatable, Sendable {
        /// The value is that of the last write, as for Redis clients.
        case latest
        /// Each counts as a value, and an operation that needs the bytes of the value fails.
        case all
    }

    /// What the response has.
    package enum Returned: UInt8, Sendable {
        /// The result of the change in decimal. Some changes have none.
        case result
        /// The value that the operation has found, without its expiry.
        case oldValue
        /// The key as the operation has left it.
        case object
    }

    package let change: Change
    package let condition: Condition
    package let siblings: Siblings
    package let returned: Returned
    /// Whether it runs only if a sloppy read finds an atomic write. Otherwise that read answers it. Only a
    /// ``CountedDelete`` in the node's own process asks for this, so it has no encoding.
    package let needsVote: Bool
    /// A time at which a reader has found the value expired, in milliseconds since 1970, or 0. The proposer's clock
    /// may be behind it.
    package let readerTime: UInt64

    package init(
        _ change: Change, if condition: Condition = .always, siblings: Siblings = .latest,
        returning returned: Returned = .result, needsVote: Bool = false, readerTime: UInt64 = 0
    ) {
        self.change = change
        self.condition = condition
        self.siblings = siblings
        self.returned = returned
        self.needsVote = needsVote
        self.readerTime = readerTime
    }

    /// Whether the change is a program.
    package var isProgram: Bool {
        if case .program = change { true } else { false }
    }

    package static func == (left: AtomicOperation, right: AtomicOperation) -> Bool {
        left.change == right.change && left.condition == right.condition && left.siblings == right.siblings
            && left.returned == right.returned && left.needsVote == right.needsVote
            && left.readerTime == right.readerTime
    }
}
