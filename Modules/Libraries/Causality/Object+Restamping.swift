import StateMachines

/// A tombstone that a wrong clock has stamped in the future must not be reaped as it is. Owners drop it one by one, and
/// a write at those that have would be concurrent with it. For readers of the last write, the copy at the others would
/// then hide that write for good. So it is first replaced by a tombstone that is older than any write.
extension Object {
    /// Returns the object with one tombstone of the earliest time in place of its siblings, which must all be dead, or
    /// `nil` if none is stamped after this time in milliseconds since 1970.
    ///
    /// The dot of the tombstone belongs to no node, and follows from `hash`, that of this object. So every owner
    /// arrives at the same object.
    package func restamped(at wall: UInt64, hash: UInt64) -> Object? {
        guard siblings.contains(where: { $0.timestamp.milliseconds > wall }) else { return nil }
        let actor = ActorID(node: Sibling.nobody, epoch: max(hash >> 1, 1))
        guard context.highestCounter(of: actor) == 0 else { return nil }
        var object = self
        object.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: actor)
        return object
    }
}

extension Sibling {
    fileprivate static let nobody = NodeID(high: 0, low: 0)

    /// Whether this is the tombstone of ``Object/restamped(at:hash:)``.
    package var isRestamped: Bool { dot.actor.node == Self.nobody }
}
