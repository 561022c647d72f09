/// The number of replicas that a request requires: a number, or a name that depends on the number of owners.
public enum QuorumSize: Hashable, Sendable {
    /// This number. One byte, because every request carries five sizes.
    case count(UInt8)
    /// A majority of the owners.
    case quorum
    /// Every owner.
    case all
    /// One.
    case one
    /// A *local quorum*: a majority of the key's owners in the zone of the node that receives the request. Only R and W
    /// can be local. PR, PW and DW then count the owners of that zone too.
    case local

    /// Returns the number of replicas for this number of owners. An explicit number is not limited to the
    /// owners there are. For ``local``, pass the number of owners in the zone.
    @inlinable
    public func resolved(owners: Int) -> Int {
        switch self {
        case .count(let count): Int(count)
        case .quorum, .local: owners / 2 + 1
        case .all: max(owners, 1)
        case .one: 1
        }
    }

    /// The size among the replicas that count, whichever these are: ``quorum`` in place of ``local``.
    @inlinable
    package var withoutZone: QuorumSize { self == .local ? .quorum : self }

    /// The nearest size that a message can carry: a number is from 1 to ``limit``.
    @inlinable
    package var clamped: QuorumSize {
        if case .count(let count) = self { .count(min(max(count, 1), UInt8(Self.limit))) } else { self }
    }
}

extension QuorumSize: LosslessStringConvertible {
    /// Creates a size from a number of 1 to 16, or from `quorum`, `local`, `all` or `one`. Returns `nil` for any other
    /// text.
    public init?(_ description: String) {
        switch description {
        case "quorum": self = .quorum
        case "local": self = .local
        case "all": self = .all
        case "one": self = .one
        default:
            guard let count = UInt8(description), (1...Self.limit).contains(Int(count)) else { return nil }
            self = .count(count)
        }
    }

    /// The largest number that can be required, which is the maximum number of replicas of a ring.
    public static let limit = 16

    /// The number or the name.
    public var description: String {
        switch self {
        case .count(let count): String(count)
        case .quorum: "quorum"
        case .local: "local"
        case .all: "all"
        case .one: "one"
        }
    }
}
