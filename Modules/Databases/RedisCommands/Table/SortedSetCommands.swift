import Consensus
import StateMachines

/// The commands for sorted sets.
enum SortedSetCommands {
    static let all: [ValueCommand] = [
        .read("zcard", 2) { try MemberCommands.count($0, .sortedSet) },
        .read("zscore", 3) { try $0.value.members(of: .sortedSet).member(named: $0[2])?.valueOrScore ?? .null },
        .read("zmscore", -3) { try MemberCommands.describeEach($0, .sortedSet) { $0?.valueOrScore ?? .null } },
        .read("zrank", 3) { try rank($0, isDescending: false) },
        .read("zrevrank", 3) { try rank($0, isDescending: true) },
        .read("zcount", 4) { try count($0, by: .score) },
        .read("zlexcount", 4) { try count($0, by: .name) },
        .read("zrange", -4) { try range($0, by: nil, isDescending: nil) },
        .read("zrevrange", -4) { try range($0, by: .rank, isDescending: true) },
        .read("zrangebyscore", -4) { try range($0, by: .score, isDescending: false) },
        .read("zrevrangebyscore", -4) { try range($0, by: .score, isDescending: true) },
        .read("zrangebylex", -4) { try range($0, by: .name, isDescending: false) },
        .read("zrevrangebylex", -4) { try range($0, by: .name, isDescending: true) },
        .read("zrandmember", -2) { try MemberCommands.random($0, .sortedSet, pairedBy: "withscores") },
        .read("zscan", -3) { try MemberCommands.scan($0, .sortedSet, as: scanned) },
        .write("zadd", -4) { try add($0, options: []) },
        .write("zincrby", 4) { try add($0, options: [.incr]) },
        .write("zrem", -3) { try MemberCommands.remove($0, .sortedSet) },
        .write("zremrangebyrank", 4) { try removeRange($0, by: .rank) },
        .write("zremrangebyscore", 4) { try removeRange($0, by: .score) },
        .write("zremrangebylex", 4) { try removeRange($0, by: .name) },
        .write("zpopmin", -2) { try pop($0, isDescending: false) },
        .write("zpopmax", -2) { try pop($0, isDescending: true) },
    ]

    enum AddOption: String {
        case nx, xx, gt, lt, ch, incr
    }

    private static func rank(_ call: Invocation, isDescending: Bool) throws -> Reply {
        let members = try call.value.members(of: .sortedSet)
        return try members.rank(of: call[2]).map { .integer(isDescending ? members.count - 1 - $0 : $0) } ?? .null
    }

    private static func count(_ call: Invocation, by measure: MemberRange.Measure) throws -> Reply {
        let range = try MemberRange(from: call[2], to: call[3], by: measure)
        return .integer(try range.ranks(in: call.value.members(of: .sortedSet)).count)
    }

    /// `ZRANGE key first last [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]`. The name of an older command
    /// sets the measure and the direction, and so rules out their options.
    private static func range(
        _ call: Invocation, by measure: MemberRange.Measure?, isDescending: Bool?
    ) throws -> Reply {
        let (members, hasScores) = try select(call, by: measure, isDescending: isDescending)
        return MemberCommands.reply(members, isPaired: hasScores)
    }

    /// Returns the members that the arguments of such a command name.
    static func select(
        _ call: Invocation, by measure: MemberRange.Measure?, isDescending: Bool?, isStored: Bool = false
    ) throws -> (members: [Member], hasScores: Bool) {
        var (measure, direction, hasScores, offset, limit) = (measure, isDescending, false, 0, -1)
        var rest = call.arguments.dropFirst(4)
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "withscores" where !isStored: hasScores = true
            case "limit" where rest.count >= 2:
                (offset, limit) = try (rest.removeFirst().integer(), rest.removeFirst().integer())
            case "rev" where direction == nil: direction = true
            case "byscore" where measure == nil: measure = .score
            case "bylex" where measure == nil: measure = .name
            default: throw CommandError.syntax
            }
        }
        let (isByRank, isDescending) = (measure ?? .rank == .rank, direction == true)
        if isByRank, limit != -1 {
            throw CommandError("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
        }
        if hasScores, measure == .name {
            throw CommandError("syntax error, WITHSCORES not supported in combination with BYLEX")
        }
        let (lower, upper) = isDescending && !isByRank ? (call[3], call[2]) : (call[2], call[3])
        let range = try MemberRange(from: lower, to: upper, by: measure ?? .rank)
        let members = try call.value.members(of: .sortedSet)
        var ranks = try range.ranks(in: members, isDescending: isDescending)
        if !isByRank {
            ranks = ranks.end(offset < 0 ? 0 : max(ranks.count - offset, 0), isLast: !isDescending)
            ranks = ranks.end(limit < 0 ? .max : limit, isLast: isDescending)
        }
        return (try members.members(ranks, isDescending: isDescending), hasScores)
    }

    /// A scan has the score as a string, and writes more integers without an exponent than other replies do.
    private static func scanned(_ member: Member) -> [Reply] {
        let integer = abs(member.score) <= 0x1p62 ? Int(exactly: member.score) : nil
        return [.bulk(member.name), .string(integer?.description ?? member.score.replyText)]
    }

    /// `ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member …]`
    static func add(_ call: Invocation, options: Set<AddOption>) throws -> Reply {
        var (options, rest) = (options, call.arguments.dropFirst(2))
        while let option = rest.first.flatMap({ AddOption(rawValue: $0.keyword) }) {
            options.insert(option)
            rest.removeFirst()
        }
        try check(options, argumentCount: rest.count)
        let given = try stride(from: rest.startIndex, to: rest.endIndex, by: 2).map {
            Member(name: rest[$0 + 1], score: try NumberText.real(in: rest[$0], as: Double.self))
        }
        let members = try call.value.members(of: .sortedSet)
        var (changes, newScores, lastScore) = ([Member](), [ByteBuffer: Double](), Double?.none)
        for member in given {
            let old = try newScores[member.name] ?? members.member(named: member.name)?.score
            lastScore = try score(member.score, over: old, options: options)
            guard let lastScore, lastScore != old else { continue }
            changes.append(Member(name: member.name, score: lastScore))
            newScores[member.name] = lastScore
        }
        let oldCount = members.count
        try members.update(changes)
        try call.value.announce(options.contains(.incr) ? "zincr" : "zadd")
        if options.contains(.incr) { return lastScore.map(Reply.double) ?? .null }
        return .integer(options.contains(.ch) ? changes.count : members.count - oldCount)
    }

    private static func check(_ options: Set<AddOption>, argumentCount: Int) throws {
        guard argumentCount > 0, argumentCount.isMultiple(of: 2) else { throw CommandError.syntax }
        if options.contains(.nx), options.contains(.xx) {
            throw CommandError("XX and NX options at the same time are not compatible")
        }
        if options.count(where: { $0 == .nx || $0 == .gt || $0 == .lt }) > 1 {
            throw CommandError("GT, LT, and/or NX options at the same time are not compatible")
        }
        if options.contains(.incr), argumentCount > 2 {
            throw CommandError("INCR option supports a single increment-element pair")
        }
    }

    /// Returns the score that `ZADD` gives a member, or `nil` if an option rules that out.
    private static func score(_ given: Double, over old: Double?, options: Set<AddOption>) throws -> Double? {
        guard let old else { return options.contains(.xx) ? nil : given }
        guard !options.contains(.nx) else { return nil }
        let score = options.contains(.incr) ? old + given : given
        guard !score.isNaN else { throw CommandError("resulting score is not a number (NaN)") }
        return options.contains(.gt) && score <= old || options.contains(.lt) && score >= old ? nil : score
    }

    private static func removeRange(_ call: Invocation, by measure: MemberRange.Measure) throws -> Reply {
        let range = try MemberRange(from: call[2], to: call[3], by: measure)
        let members = try call.value.members(of: .sortedSet)
        let ranks = try range.ranks(in: members)
        try members.remove(ranks: ranks)
        return .integer(ranks.count)
    }

    /// `ZPOPMIN key [count]`, `ZPOPMAX key [count]`
    private static func pop(_ call: Invocation, isDescending: Bool) throws -> Reply {
        guard call.arguments.count <= 3 else { throw CommandError.syntax }
        let count = try call.argument(2)?.count()
        let popped = MemberCommands.pairs(
            try call.value.members(of: .sortedSet).pop(count ?? 1, isDescending: isDescending))
        return count == nil ? .array(popped) : .pairs(popped)
    }
}
