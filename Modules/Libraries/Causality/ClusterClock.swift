import PlantedBugs
import StateMachines

/// The common wall-clock time of the members of a cluster, some of whose clocks may be wrong: the median of all clocks.
///
/// Every clock, including this node's own, is stored as its difference from the local monotonic clock, which cannot be
/// set. So if a wall clock jumps, on this node or another, only one of many values changes, and the common time stays
/// the same. If a majority of the clocks are right, all nodes agree on the right time; if a majority are wrong, they
/// agree on a wrong one.
///
/// Half of the clocks are not a majority, and while members are down, the clocks that were read may be too few to
/// outvote a wrong one. Then the node keeps to the last time that it could vouch for. If it has none, it uses the
/// earliest that may be right (``CommonTime``).
///
/// The clocks of other nodes are read from timestamps on messages that are exchanged anyway. The error of a reading is
/// half of the round-trip time (Cristian, "Probabilistic clock synchronization", 1989).
public struct ClusterClock: Sendable {
    /// The number of milliseconds by which a clock may differ from the common time before it counts as wrong.
    public static let tolerance: Int64 = 1_000
    /// The maximum error of a reading in milliseconds. Readings with a greater error are ignored, since more
    /// messages will follow.
    public static let errorLimit: Int64 = 250

    /// A report that a clock has become wrong, or right again.
    public struct Change: Hashable, Sendable {
        /// The node whose clock it is.
        public let node: NodeID
        /// The number of milliseconds by which the clock is ahead of the common time.
        public let offset: Int64
        /// Whether the clock has become wrong, and not right again.
        public let isWrong: Bool
    }

    private struct Reading {
        let node: NodeID
        /// The clock's difference from the local monotonic clock, in milliseconds.
        var distance: Int64
        var error: Int64
        var isWrong = false
    }

    private let own: NodeID
    /// This node's own clock first, then the others', sorted by node.
    private var readings: [Reading]
    /// The common time's difference from the local monotonic clock, in milliseconds.
    public private(set) var distance: Int64 = 0
    /// ``distance`` when enough clocks last agreed, at this node or another.
    private var vouchedDistance: Int64?
    /// How far this node can vouch for the common time.
    package private(set) var agreement: CommonTime.Agreement = .unchecked
    /// Whether all clocks were read, and half of them disagree with the others.
    package private(set) var isSplit: Bool = false
    private var others = 0
    /// Whether ``others`` has been set.
    private var isExpecting = false
    private var certainty = ClockCertainty()

    /// Creates a clock that knows only the wall clock of the node `own`. Call ``set(wall:at:)`` before anything else.
    public init(own: NodeID) {
        self.own = own
        readings = [Reading(node: own, distance: 0, error: 0)]
    }

    /// Returns the common wall-clock time in milliseconds since 1970.
    public func time(at now: Instant) -> UInt64 {
        UInt64(max(Self.milliseconds(now) + distance, 0))
    }

    package func commonTime(at now: Instant) -> CommonTime { CommonTime(time(at: now), agreement) }

    /// Whether a majority of the clocks has agreed, so that other nodes may adopt the common time.
    package var hasMajority: Bool { vouchedDistance != nil }

    /// The nodes with the earliest and the latest clock.
    package var extremes: (earliest: NodeID, latest: NodeID) {
        let sorted: [Reading] = readings.sorted { ($0.distance, $0.node) < ($1.distance, $1.node) }
        return (sorted[0].node, sorted[sorted.count - 1].node)
    }

    /// Returns this node's own wall-clock time in milliseconds since 1970, to be sent to other nodes.
    public func ownTime(at now: Instant) -> UInt64 {
        UInt64(max(Self.milliseconds(now) + readings[0].distance, 0))
    }

    /// The difference of ``certainTime(at:)`` from the local monotonic clock, in milliseconds.
    public var certainDistance: Int64? {
        if PlantedBug.ownClockDecidesWhatShrinks.isPlanted { return readings[0].distance }
        return certainty.distance.map { $0 - Self.tolerance }
    }

    /// Returns a wall-clock time in milliseconds since 1970 that has certainly passed, or `nil` if none is known. Use
    /// it for changes that cannot be undone.
    ///
    /// It is behind the common time by the ``tolerance``, and by more after that has jumped forward
    /// (``ClockCertainty``).
    public func certainTime(at now: Instant) -> UInt64? {
        certainDistance.map { UInt64(max(Self.milliseconds(now) + $0, 0)) }
    }

    /// Returns by how many milliseconds a node's clock is ahead of the common time, or `nil` if it has not
    /// been read yet.
    public func offset(of node: NodeID) -> Int64? {
        readings.first { $0.node == node }.map { $0.distance - distance }
    }

    /// Whether the clocks of more than half of the other members have been read. If not, the median may be this node's
    /// own time, or that of a single wrong clock.
    public var isCompared: Bool { 2 * (readings.count - 1) > others || others == 0 }

    /// Sets the number of other members.
    public mutating func expect(others count: Int) {
        guard count != others || !isExpecting else { return }
        (others, isExpecting) = (count, true)
        update()
    }

    /// Adopts the common time of another node, until a majority of the clocks that this node has read agree.
    public mutating func adopt(_ time: UInt64, sent: Instant, received: Instant) {
        let error = sent.nanoseconds(to: received) / 2_000_000
        guard time > 0, (0...Self.errorLimit).contains(error) else { return }
        let adopted: Int64 = Self.distance(of: time, at: received) + error
        // Otherwise the errors of the readings would add up, for as long as the clocks disagree.
        if let vouchedDistance, abs(adopted - vouchedDistance) <= Self.errorLimit { return }
        vouchedDistance = adopted
        update()
    }

    /// Records the time of this node's wall clock, in milliseconds since 1970.
    public mutating func set(wall: UInt64, at now: Instant) {
        defer { certainty.follow(isExpecting && isCompared ? distance : nil, at: now) }
        let shown = Self.distance(of: wall, at: now)
        guard shown != readings[0].distance else { return }
        readings[0].distance = shown
        update()
    }

    /// Records the time of another node's wall clock, read between `sent` and `received`.
    public mutating func observe(_ stamp: UInt64, of node: NodeID, sent: Instant, received: Instant) {
        let error = sent.nanoseconds(to: received) / 2_000_000 + 1
        guard node != own, stamp > 0, (1...Self.errorLimit).contains(error) else { return }
        let read = Self.distance(of: stamp, at: received) + error - 1
        guard let index = readings.firstIndex(where: { $0.node == node }) else {
            let place = readings.dropFirst().firstIndex { $0.node > node } ?? readings.endIndex
            readings.insert(Reading(node: node, distance: read, error: error), at: place)
            update()
            return
        }
        // A less precise reading that agrees with the stored one adds nothing.
        guard error <= readings[index].error || abs(read - readings[index].distance) > error + readings[index].error
        else { return }
        readings[index].distance = read
        readings[index].error = error
        update()
    }

    /// Removes the clocks of nodes that are no longer members.
    public mutating func forget(where isGone: (NodeID) -> Bool) {
        let count = readings.count
        readings.removeAll { $0.node != own && isGone($0.node) }
        if readings.count < count {
            update()
        }
    }

    /// Returns the clocks that have become wrong since the last call, or right again. A clock is right again when it is
    /// within half of the tolerance, so that a clock near the limit does not alternate between the two. O(members).
    public mutating func takeChanges() -> [Change] {
        var changes: [Change] = []
        for index in readings.indices {
            let offset = readings[index].distance - distance
            let limit = readings[index].isWrong ? Self.tolerance / 2 : Self.tolerance + readings[index].error
            guard (abs(offset) > limit) != readings[index].isWrong else { continue }
            readings[index].isWrong.toggle()
            changes.append(Change(node: readings[index].node, offset: offset, isWrong: readings[index].isWrong))
        }
        return changes
    }

    /// Computes the median. For an even number of clocks it is the earlier of the two in the middle, so that all nodes
    /// with the same readings choose the same one.
    private mutating func update() {
        if PlantedBug.ownClockDecidesExpiry.isPlanted {
            (distance, agreement) = (readings[0].distance, .vouched)
            return
        }
        let sorted = readings.map(\.distance).sorted()
        let median: Int64 = sorted[(sorted.count - 1) / 2]
        // Any clocks that are not a majority may be wrong, so also half of them. The right time is within these bounds.
        let minority: Int =
            PlantedBug.halfOfTheClocksDecide.isPlanted ? max(others / 2, min(others, 1)) : (others + 1) / 2
        let suspects: Int = min(minority, sorted.count - 1)
        let (earliest, latest): (Int64, Int64) = (sorted[sorted.count - 1 - suspects], sorted[suspects])
        let agree: Bool = latest - earliest <= Self.tolerance
        isSplit = !agree && sorted.count > others
        if agree, suspects == minority, isExpecting || PlantedBug.startVouchesForOwnClock.isPlanted {
            vouchedDistance = median
        }
        if let vouchedDistance {
            (distance, agreement) = (vouchedDistance, .vouched)
        } else if agree {
            // Clocks go wrong together, such as those of a site that starts in a cut.
            (distance, agreement) = (median, sorted.count > 1 && suspects == minority ? .vouched : .unchecked)
        } else if PlantedBug.disputedTimeIsTrusted.isPlanted {
            (distance, agreement) = (earliest, .vouched)
        } else {
            (distance, agreement) = (earliest, .disputed(by: UInt64(latest - earliest)))
        }
    }

    private static func milliseconds(_ now: Instant) -> Int64 { now.nanoseconds / 1_000_000 }

    /// Returns a wall-clock time's difference from the monotonic clock. The time may come from another node, so it is
    /// limited to what a timestamp can hold.
    private static func distance(of wall: UInt64, at now: Instant) -> Int64 {
        Int64(min(wall, HybridTimestamp.millisecondLimit)) - milliseconds(now)
    }
}
