import PlantedBugs

/// The state of a member in its lifecycle.
///
/// `joining → up → leaving → left`: the member itself steps to `up` and to `left`. It is `leaving` by an operator's
/// directive in its record (``Member/effectiveState``). An operator or an eviction sets `removed`, and an operator ends
/// `waiting`. Whether a member can be *reached* is not part of the membership, because failures never move ownership
/// (Dynamo, section 4.8.1).
public enum MemberState: UInt8, Sendable, CaseIterable {
    /// The member owns partitions and is still fetching them.
    case joining
    /// The member owns partitions and serves them.
    case up
    /// The member no longer owns partitions, but holds them until the new owners do. Only
    /// ``Member/effectiveState`` has this state: it follows from a directive.
    case leaving
    /// The member has left after handing over everything. The record stays, so that the ID remains known.
    case left
    /// An operator or an eviction has removed the member. Its ID is rejected from then on.
    case removed
    /// The member is new, and waits until an operator admits it. It owns nothing yet.
    case waiting

    /// Whether placement gives partitions to a member in this state.
    public var isPlaced: Bool {
        if PlantedBug.waitingMemberOwns.isPlanted, self == .waiting { return true }
        return self == .joining || self == .up
    }

    /// Whether a member in this state is in the ring: it is placed, still holds what it hands over, or waits.
    public var isInRing: Bool { isPlaced || self == .leaving || self == .waiting }
}

extension MemberState: Comparable {
    /// Orders by the steps of a member's life. ``waiting`` comes first, although its number is the last.
    public static func < (left: MemberState, right: MemberState) -> Bool {
        func step(_ state: MemberState) -> Int { state == .waiting ? -1 : Int(state.rawValue) }
        return step(left) < step(right)
    }
}
