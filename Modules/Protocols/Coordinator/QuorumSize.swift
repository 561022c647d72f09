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

    /// Returns the number of replicas for this number of owners. An explicit number is not limited to the
    /// owners there are.
    @inlinable
    public func resolved(owners: Int) -> Int {
        switch self {
        case .count(let count): Int(count)
        case .quorum: owners / 2 + 1
        case .all: max(owners, 1)
        case .one: 1
        }
    }

    /// The nearest size that a message can carry: a number is from 1 to ``limit``.
    @inlinable
    package var clamped: QuorumSize {
        if case .count(let count) = self { .count(min(max(count, 1), UInt8(Self.limit))) } else { self }
    }
}

extension QuorumSize: LosslessStringConvertible {
    /// Creates a size from a number of 1 to 16, or from `quorum`, `all` or `one`; returns `nil` for any other text.
    public init?(_ description: String) {
        switch description {
        case "quorum": self = .quorum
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
        case .all: "all"
        case .one: "one"
        }
    }
}
