import Causality
import Coordinator

/// A read of a key that is answered once the key meets a condition.
package struct KeyWait: Equatable, Sendable {
    package enum Condition: Equatable, Sendable {
        case hasValue
        case hasNoValue
        /// The key has a write that is in none of these contexts, or its values have expired, or it was reaped, or none
        /// of its owners has a write that they have.
        case changed(since: [CausalContext])
    }

    package var get: GetRequest
    package var condition: Condition
    package var wait: Duration
    /// Whether the key has a value only if its last write is one.
    package var isOfLastWrite: Bool
    /// The number of values that the client has, or that the last check has found. Fewer show that one has expired.
    package var valueCount: Int?

    package init(
        _ get: GetRequest, until condition: Condition, for wait: Duration, ofLastWrite: Bool = false,
        valueCount: Int? = nil
    ) {
        (self.get, self.condition, self.wait, isOfLastWrite) = (get, condition, wait, ofLastWrite)
        self.valueCount = valueCount
    }
}
