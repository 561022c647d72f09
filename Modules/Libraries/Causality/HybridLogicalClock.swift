/// A clock that follows the wall clock, never goes back, and is ahead of every timestamp that it has accepted.
///
/// A peer with a wrong clock could otherwise pull all other clocks along (scylladb#7082: clock skew lost a third of the
/// acknowledged inserts under last-write-wins). So the clock rejects timestamps that are too far ahead of its own wall
/// clock, and reports it.
public struct HybridLogicalClock: Sendable {
    /// The result of observing a timestamp from another node.
    @frozen
    public enum Observation: Hashable, Sendable {
        /// The timestamp was accepted: every later timestamp of this clock is greater.
        case followed
        /// The timestamp was rejected because it is too far ahead of the local wall clock, by this many milliseconds.
        /// Either clock may be the wrong one.
        case refused(lead: UInt64)
    }

    /// The number of milliseconds by which an accepted timestamp may be ahead of the wall clock.
    public let maximumLead: UInt64

    /// The last timestamp that was issued or accepted.
    public private(set) var last: HybridTimestamp

    /// Creates a clock that accepts timestamps up to `maximumLead` milliseconds ahead of the wall clock, and issues
    /// only timestamps greater than `last`.
    public init(maximumLead: UInt64 = 10_000, after last: HybridTimestamp = .zero) {
        self.maximumLead = maximumLead
        self.last = last
    }

    /// Returns a timestamp that is greater than all previous ones. It is the wall-clock time in milliseconds since
    /// 1970, or as little ahead of that as necessary.
    ///
    /// If there are more than 65,536 timestamps in a millisecond, the clock continues into the next one. It stops at
    /// the largest timestamp, in the year 10889.
    public mutating func now(wall: UInt64) -> HybridTimestamp {
        let next = last.rawValue == .max ? last : HybridTimestamp(rawValue: last.rawValue + 1)
        last = max(next, HybridTimestamp(milliseconds: wall))
        return last
    }

    /// Observes a timestamp from another node, at the local wall-clock time in milliseconds since 1970.
    @discardableResult
    public mutating func observe(_ timestamp: HybridTimestamp, wall: UInt64) -> Observation {
        let lead = timestamp.milliseconds > wall ? timestamp.milliseconds - wall : 0
        guard lead <= maximumLead else { return .refused(lead: lead) }
        last = max(last, timestamp)
        return .followed
    }

    /// Returns the clock to the wall clock if it is further ahead than it would follow any peer. That happens when a
    /// wrong time is corrected. Until the time had caught up, its writes would hide the later ones of all other nodes
    /// from readers of the last write.
    package mutating func comeBack(to wall: UInt64) {
        if lead(wall: wall) > maximumLead { last = .zero }
    }

    /// Returns by how many milliseconds the clock is ahead of the wall clock, for example after that was set back.
    public func lead(wall: UInt64) -> UInt64 {
        last.milliseconds > wall ? last.milliseconds - wall : 0
    }
}
