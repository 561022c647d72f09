import StateMachines

/// A part of a sorted set, as a command names it.
enum MemberRange {
    enum Measure {
        case rank, score, name
    }

    /// Returns whether a member is on the inner side of a bound.
    typealias Bound = (Member) -> Bool

    case ranks(first: Int, last: Int)
    case scores(lower: Bound, upper: Bound)
    case names(lower: Bound, upper: Bound)

    init(from lower: ByteBuffer, to upper: ByteBuffer, by measure: Measure) throws {
        self =
            switch measure {
            case .rank: try .ranks(first: lower.integer(), last: upper.integer())
            case .score: try .scores(lower: Self.score(lower, isLower: true), upper: Self.score(upper, isLower: false))
            case .name: try .names(lower: Self.name(lower, isLower: true), upper: Self.name(upper, isLower: false))
            }
    }

    /// Returns the ranks of the members in the range, for a command that goes through them in one of two directions.
    func ranks(in members: Members, isDescending: Bool = false) -> Range<Int> {
        switch self {
        case .ranks(let first, let last):
            let range = Range(elements: first, through: last, of: members.count)
            return isDescending ? members.count - range.upperBound..<members.count - range.lowerBound : range
        case .scores(let lower, let upper):
            let start = members.firstRank { lower(members[$0]) }
            return start..<max(start, members.firstRank { !upper(members[$0]) })
        // The names are not in order if the scores differ. Redis then begins at the first one that is in range.
        case .names(let lower, let upper) where isDescending:
            let end = members.lastIndex(where: upper).map { $0 + 1 } ?? 0
            return (members[..<end].lastIndex { !lower($0) }.map { $0 + 1 } ?? 0)..<end
        case .names(let lower, let upper):
            return members.drop { !lower($0) }.prefix(while: upper).indices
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
