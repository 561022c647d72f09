/// A cluster-wide counter that limits how old a copy can be that a node still accepts, without a clock.
///
/// Each store has a generation on disk. A member advances by one, and only after all members have reached its present
/// generation. So two members never differ by more than one. Each copy that leaves a store carries the generation under
/// which it was read. If that is further away, the copy comes from a message that was delayed for long, or from a disk
/// that has gone back in time, and its value may have been deleted and reaped since. Reaping.md of `ReplicaSync` has
/// the proof.
@usableFromInline package struct ReapGeneration: Hashable, Comparable, Sendable {
    /// The counter.
    @usableFromInline package let number: UInt64

    /// The generation of a new store, and of a cluster that has never reaped a tombstone.
    @inlinable
    package static var first: ReapGeneration { ReapGeneration(0) }

    /// Creates the generation with a number.
    @inlinable
    package init(_ number: UInt64) {
        self.number = number
    }

    /// Returns the generation that is `steps` later, or the last possible one.
    package func advanced(by steps: UInt64) -> ReapGeneration {
        ReapGeneration(number + min(steps, .max - number))
    }

    /// Returns whether two members can have these generations at the same time: they differ by at most one.
    @inlinable
    package func overlaps(_ other: ReapGeneration) -> Bool {
        max(number, other.number) - min(number, other.number) <= 1
    }

    /// Orders generations by their numbers.
    @inlinable
    package static func < (left: Self, right: Self) -> Bool {
        left.number < right.number
    }
}
