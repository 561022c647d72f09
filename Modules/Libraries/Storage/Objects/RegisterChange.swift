import Causality

/// A local copy after a step of an atomic operation.
package struct RegisterChange: Sendable {
    package let copy: Object
    package let hash: UInt64
    /// The issuer of new dots for the key.
    package let actor: ActorID
    package let limits: SiblingLimits
    /// The store's ``ObjectReader/forgettings``, or `nil` if it may lack records now. The copy only counts as a vote if
    /// the node has caught up with the other holders since the last one.
    package let forgettings: UInt64?
}
