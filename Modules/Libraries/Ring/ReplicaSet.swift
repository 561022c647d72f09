/// The index of a member in one ring, from 0 and in the order of the IDs. It has no meaning in another ring.
public typealias MemberIndex = UInt16

/// The owners and the holders of a partition.
///
/// The owners come first, in order of preference. Holders that are not owners follow, in the order of their IDs.
/// Reading a set from the ring allocates nothing, and with at most eight members it does not count references either.
@frozen
public struct ReplicaSet: Sendable {
    /// The members, if there are at most eight.
    @usableFromInline let near: SIMD8<MemberIndex>
    /// All members, if there are more.
    @usableFromInline let far: [MemberIndex]?
    @usableFromInline let memberCount: UInt8
    @usableFromInline let owners: UInt8
    /// Bit `i` is set if the member at position `i` is a holder.
    public let holdsMask: UInt64
    /// A hash of the owners' IDs, in order, and of the holders' IDs. Two rings agree about this partition if and only
    /// if the fingerprints are equal (except with a probability of 2^-64).
    public let fingerprint: UInt64

    /// The maximum number of members. Further holders are not listed.
    public static let limit = 64

    /// The set for a partition that does not exist, or for a ring without members.
    @usableFromInline static let empty = ReplicaSet(members: [], ownerCount: 0, holdsMask: 0, fingerprint: 0)

    init(members: [MemberIndex], ownerCount: Int, holdsMask: UInt64, fingerprint: UInt64) {
        var near = SIMD8<MemberIndex>()
        if members.count <= near.scalarCount {
            for (position, member) in members.enumerated() {
                near[position] = member
            }
            far = nil
        } else {
            far = members
        }
        self.near = near
        memberCount = UInt8(members.count)
        owners = UInt8(ownerCount)
        self.holdsMask = holdsMask
        self.fingerprint = fingerprint
    }

    /// The number of owners, which are the first members.
    @inlinable public var ownerCount: Int { Int(owners) }

    /// The number of holders.
    @inlinable public var holderCount: Int { holdsMask.nonzeroBitCount }

    /// Returns whether the member at a position is a holder.
    @inlinable
    public func holds(at position: Int) -> Bool {
        holdsMask & (1 << UInt64(position)) != 0
    }

    /// Returns whether a member is an owner.
    @inlinable
    public func isOwner(_ member: MemberIndex) -> Bool {
        firstIndex(of: member).map { $0 < ownerCount } ?? false
    }

    /// Returns whether a member is a holder.
    @inlinable
    public func isHolder(_ member: MemberIndex) -> Bool {
        firstIndex(of: member).map { holds(at: $0) } ?? false
    }
}

extension ReplicaSet: RandomAccessCollection {
    /// Always 0.
    @inlinable public var startIndex: Int { 0 }
    /// The number of members.
    @inlinable public var endIndex: Int { Int(memberCount) }

    /// The member at a position.
    @inlinable
    public subscript(position: Int) -> MemberIndex {
        if let far { return far[position] }
        precondition(position < memberCount, "position out of range")
        return near[position]
    }
}

extension ReplicaSet: Equatable {
    /// Returns whether two sets of the same ring have the same owners and holders.
    public static func == (left: ReplicaSet, right: ReplicaSet) -> Bool {
        left.ownerCount == right.ownerCount && left.holdsMask == right.holdsMask && left.elementsEqual(right)
    }
}
