import StateMachines

/// A part of a sorted set, as a command names it.
enum MemberRange {
    enum Measure {
        case rank, score, name
    }

    /// Returns whether a member is on the inner side of a bound.
    typealias Bound = (Member) -> Bool
    typealias ScoreBound = (score: Double, isExclusive: Bool)

    case ranks(first: Int, last: Int)
    case scores(lower: ScoreBound, upper: ScoreBound)
    case names(lower: Bound, upper: Bound)

    init(from lower: ByteBuffer, to upper: ByteBuffer, by measure: Measure) throws {
        self =
            switch measure {
            case .rank: try .ranks(first: lower.integer(), last: upper.integer())
            case .score: try .scores(lower: Self.score(lower), upper: Self.score(upper))
            case .name: try .names(lower: Self.name(lower, isLower: true), upper: Self.name(upper, isLower: false))
            }
    }

    /// Returns the ranks of the members in the range, for a command that goes through them in one of two directions.
    func ranks(in members: any MemberView, isDescending: Bool = false) throws -> Range<Int> {
        switch self {
        case .ranks(let first, let last):
            let range = Range(elements: first, through: last, of: members.count)
            return isDescending ? members.count - range.upperBound..<members.count - range.lowerBound : range
        case .scores(let lower, let upper):
            let start = try members.rank(ofScore: lower.score, isAfter: lower.isExclusive)
            return try start..<max(start, members.rank(ofScore: upper.score, isAfter: !upper.isExclusive))
        case .names(let lower, let upper)
        where try members.count > 0 && members.member(at: 0).score == members.member(at: members.count - 1).score:
            let start = try members.ranks.bisect { try lower(members.member(at: $0)) }
            return try start..<max(start, members.ranks.bisect { try !upper(members.member(at: $0)) })
        // The names are not in order if the scores differ. Redis then begins at the first one that is in range.
        case .names(let lower, let upper) where isDescending:
            let all = try members.all()
            let end = all.lastIndex(where: upper).map { $0 + 1 } ?? 0
            return (all[..<end].lastIndex { !lower($0) }.map { $0 + 1 } ?? 0)..<end
        case .names(let lower, let upper):
            return try members.all().drop { !lower($0) }.prefix(while: upper).indices
        }
    }

    /// Parses `1.5`, `(1.5` or `-inf`. As in Redis, the number may follow white space, and is 0 if it is missing.
    private static func score(_ argument: ByteBuffer) throws -> ScoreBound {
        var rest = argument
        let isExclusive = rest.skip("(")
        let text = rest.readableBytesView
        let number = String(decoding: text.drop { $0 == 0x20 || (0x09...0x0d).contains($0) }, as: UTF8.self)
        guard let limit = text.isEmpty ? 0 : Double(number), !limit.isNaN else {
            throw CommandError("min or max is not a float")
        }
        return (limit, isExclusive)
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
