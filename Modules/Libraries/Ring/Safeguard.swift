/// What had to remain of the cluster when a departure was planned.
///
/// Operators on two sides of a network partition can each apply a plan that is safe alone. The merged membership holds
/// a departure back for as long as it would leave less than this (``Member/isHeldBack``).
struct Safeguard: Hashable, Sendable {
    /// The number of members that own partitions, at most the number of replicas.
    let members: UInt8
    /// The number of their zones, at most `members`.
    let zones: UInt8

    /// The departure takes effect whatever remains.
    static let unconditional = Safeguard(members: 0, zones: 0)

    /// The holders of each partition that a removal has to leave, so that one of them has each acknowledged write.
    /// Such a safeguard has this number as its `members`, and no zones.
    var holders: Int? { members > 0 && zones == 0 ? Int(members) : nil }

    /// The position in the order of safeguards. Less than 2^10.
    var rank: UInt64 { UInt64(members) << 5 | UInt64(zones) }
}

extension Safeguard {
    /// Creates the safeguard that keeps as many copies and zones as a ring has.
    init(keeping ring: HashRing) {
        let placed = ring.members.filter(\.effectiveState.isPlaced)
        members = UInt8(min(placed.count, ring.configuration.replicas))
        zones = UInt8(min(Set(placed.map(\.effectiveZone)).count, ring.configuration.replicas))
    }
}

extension Safeguard: Comparable {
    static func < (left: Safeguard, right: Safeguard) -> Bool { left.rank < right.rank }
}
