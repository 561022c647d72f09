import StateMachines

/// A part of a sorted set, as a command names it.
enum MemberRange {
    enum Measure {
        case rank, score, name
    }

    /// Returns whether a member is on the inner side of a bound.
    typealias Bound = (Member) -> Bool

    case ranks(first: Int, last: Int)
    case between(lower: Bound, upper: Bound)

    init(from lower: ByteBuffer, to upper: ByteBuffer, by measure: Measure) throws {
        self =
            switch measure {
            case .rank: try .ranks(first: lower.integer(), last: upper.integer())
            case .score: try .between(lower: Self.score(lower, isLower: true), upper: Self.score(upper, isLower: false))
            case .name: try .between(lower: Self.name(lower, isLower: true), upper: Self.name(upper, isLower: false))
            }
    }

    /// Returns the members in the range, of all members in ascending or in descending order.
    func select(from members: [Member], isDescending: Bool = false) -> ArraySlice<Member> {
        switch self {
        case .ranks(let first, let last):
            return members[Range(elements: first, through: last, of: members.count)]
        case .between(let lower, let upper):
            let (hasBegun, goesOn) = isDescending ? (upper, lower) : (lower, upper)
            return members.drop { !hasBegun($0) }.prefix(while: goesOn)
        }
    }

    /// Parses `1.5`, `(1.5` or `-inf`. As in Redis, the number may follow white space, and is 0 if it is missing.
    private static func score(_ argument: ByteBuffer, isLower: Bool) throws -> Bound {
        var rest = argument
        let isExclusive = rest.skip("(")
        let text = rest.readableBytesView
        let number = String(decoding: text.drop { $0 == 0x20 || (0x09...0x0d).contains($0) }, as: UTF8.self)
        guard let limit = text.isEmpty ? 0 : Double(number), !limit.isNaN else {
            throw CommandError("min or max is not a float")
        }
        return { $0.score == limit ? !isExclusive : ($0.score > limit) == isLower }
    }

    /// Parses `[name`, `(name`, `-` or `+`.
    private static func name(_ argument: ByteBuffer, isLower: Bool) throws -> Bound {
        var rest = argument
        let mark = rest.readInteger(as: UInt8.self).map(Unicode.Scalar.init)
        let limit = rest
        switch mark {
        case "[", "(": return { $0.name == limit ? mark == "[" : limit.precedes($0.name) == isLower }
        case "-" where limit.readableBytes == 0: return { _ in isLower }
        case "+" where limit.readableBytes == 0: return { _ in !isLower }
        default: throw CommandError("min or max not valid string range item")
        }
    }
}
