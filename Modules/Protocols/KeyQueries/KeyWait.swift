import Causality
import Coordinator

/// A read of a key that is answered once the key meets a condition.
package struct KeyWait: Equatable, Sendable {
    package enum Condition: Equatable, Sendable {
        case hasValue
        case hasNoValue
        /// The key has a write that is in none of these contexts, or its values have expired, or it was reaped.
        case changed(since: [CausalContext])
    }

    package var get: GetRequest
    package var condition: Condition
    package var wait: Duration

    package init(_ get: GetRequest, until condition: Condition, for wait: Duration) {
        (self.get, self.condition, self.wait) = (get, condition, wait)
    }
}
