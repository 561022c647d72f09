/// The members for one request, by position: the owners in the order of the preference list, then the other holders,
/// then the fallbacks in the order in which they are used.
public struct ReplicaMap: Hashable, Sendable {
    /// The members that should have the partition, by placement: positions 0 ..< n.
    public var owners: PositionSet
    /// The members that have published that they have all of the partition, whether they are owners or not.
    public var holders: PositionSet
    /// The members without a part in the partition, which can replace owners that cannot be reached.
    public var fallbacks: PositionSet
    /// The members that could be reached when the request began.
    public var reachable: PositionSet

    /// Creates a map from its sets.
    public init(owners: PositionSet, holders: PositionSet, fallbacks: PositionSet, reachable: PositionSet) {
        self.owners = owners
        self.holders = holders
        self.fallbacks = fallbacks
        self.reachable = reachable
    }

    /// Returns the coordinator for a write: a holder (``coordinatingHolder(besides:)``) if there is one, or else an
    /// owner that does not hold the partition yet or, for a sloppy write, a fallback. Returns `nil` if no member is
    /// left apart from `tried`.
    public func coordinator(besides tried: PositionSet, isSloppy: Bool) -> Int? {
        let candidates = reachable - tried
        return coordinatingHolder(besides: tried) ?? (candidates & owners).first
            ?? (isSloppy ? (candidates & fallbacks).first : nil)
    }

    /// Returns the first reachable owner that holds the partition, so that concurrent writes of a key usually have the
    /// same coordinator; or else another holder. Returns `nil` if no holder is left apart from `tried`.
    public func coordinatingHolder(besides tried: PositionSet) -> Int? {
        let candidates = (reachable & holders) - tried
        return (candidates & owners).first ?? candidates.first
    }

    /// The owners and holders: all members that take part in every write.
    @inlinable
    public var replicas: PositionSet { owners | holders }
}
