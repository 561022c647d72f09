/// A condition on the stored copy under which a write is applied. Only the coordinating owner checks it, so it is best
/// effort if writes race at several owners.
public enum Precondition: Hashable, Sendable {
    /// The write is always applied.
    case none
    /// The copy has not changed since a reader got this context: the context contains every sibling, and the copy knows
    /// every write in the context.
    case unchanged(since: CausalContext)
    /// There is no value to read.
    case absent
    /// There is a value to read.
    case present

    /// Returns whether the condition holds for `object` at a wall-clock time in milliseconds since 1970. O(n + m).
    public func holds(for object: Object, at wall: UInt64) -> Bool {
        switch self {
        case .none:
            true
        case .unchanged(let seen):
            object.siblings.allSatisfy { seen.contains($0.dot) } && object.context.descends(from: seen)
        case .absent:
            object.isDeleted(at: wall)
        case .present:
            !object.isDeleted(at: wall)
        }
    }
}
