import StateMachines

/// The identifier of one state of the membership, which requests and responses carry.
///
/// Equal epochs mean equal memberships, and so equal rings. If one membership has merged another, it has the greater
/// measure. If each has something that the other lacks, neither is newer and both have to merge; the order then only
/// decides which node sends first. To check whether two members agree about one partition, compare
/// ``ReplicaSet/fingerprint``.
public struct RingEpoch: Hashable, Sendable {
    /// A number that grows with every merge that adds a member, a version or a directive.
    public let measure: UInt64
    /// A hash of the whole membership.
    public let digest: UInt64

    /// The epoch of the empty membership.
    public static let zero = RingEpoch(measure: 0, digest: 0)

    /// Creates an epoch from its parts.
    public init(measure: UInt64, digest: UInt64) {
        self.measure = measure
        self.digest = digest
    }
}

extension RingEpoch: Comparable {
    /// Orders by measure, then by digest. The order only decides which node sends first.
    public static func < (left: RingEpoch, right: RingEpoch) -> Bool {
        (left.measure, left.digest) < (right.measure, right.digest)
    }
}

extension RingEpoch {
    /// Writes 16 bytes.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(measure, digest)
    }

    /// Reads what ``encode(into:)`` wrote.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let measure = try buffer.decodeInteger(as: UInt64.self, "an epoch's measure")
        let digest = try buffer.decodeInteger(as: UInt64.self, "an epoch's digest")
        self.init(measure: measure, digest: digest)
    }
}
