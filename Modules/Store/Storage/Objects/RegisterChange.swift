import Causality

/// A local copy after a step of an atomic operation.
package struct RegisterChange<Outcome: Sendable>: Sendable {
    package let outcome: Outcome
    package let copy: Object
    package let hash: UInt64
    /// How often the store had forgotten a copy since it was opened, or `nil` if it may lack records now. The copy only
    /// counts as a vote if the node has caught up with the other holders since the last time.
    package let forgettings: UInt64?
}
