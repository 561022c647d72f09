import StateMachines

/// What the commands for hashes, sets and sorted sets have in common.
enum MemberCommands {
    /// The maximum number of random members in a reply that may repeat them.
    static let repetitionLimit = 100_000
    /// The maximum number of steps that the pattern of a scan may take in the worst case.
    static let matchingLimit = 1 << 26

    static func count(_ call: Invocation, _ kind: ValueKind) throws -> Reply {
        .integer(try call.value.members(of: kind).count)
    }

    /// Describes each member that the arguments name, or its absence.
    static func describeEach(_ call: Invocation, _ kind: ValueKind, as reply: (Member?) -> Reply) throws -> Reply {
        let members = try call.value.members(of: kind)
        return .array(try call.arguments.dropFirst(2).map { reply(try members.member(named: $0)) })
    }

    /// `HDEL key field [field …]`, `SREM`, `ZREM`
    static func remove(_ call: Invocation, _ kind: ValueKind) throws -> Reply {
        let members = try call.value.members(of: kind)
        return .integer(try call.arguments.dropFirst(2).count { try members.remove($0) })
    }

    /// `HRANDFIELD key [count [WITHVALUES]]`, `SRANDMEMBER`, `ZRANDMEMBER`. A negative count allows repetitions.
    static func random(_ call: Invocation, _ kind: ValueKind, pairedBy option: String? = nil) throws -> Reply {
        if option == nil, call.arguments.count > 3 { throw CommandError.syntax }
        var generator = call.value.generator()
        guard let count = try call.argument(2)?.integer() else {
            let members = try call.value.members(of: kind)
            return .optional(try members.ranks.randomElement(using: &generator).map(members.member(at:))?.name)
        }
        guard count != .min else {
            throw CommandError("value is out of range, value must between \(-Int.max) and \(Int.max)")
        }
        let isPaired = call.arguments.count == 4 && call[3].keyword == option
        guard isPaired || call.arguments.count == 3 else { throw CommandError.syntax }
        if isPaired, abs(count) > .max / 2 { throw CommandError("value is out of range") }

        let members = try call.value.members(of: kind)
        guard count < 0, members.count > 0 else {
            guard count < members.count else { return reply(try members.all(), isPaired: isPaired) }
            return reply(try sample(max(count, 0), of: members, using: &generator), isPaired: isPaired)
        }
        guard -count <= repetitionLimit else {
            throw CommandError.refused("a reply has at most \(repetitionLimit) random elements")
        }
        let ranks = (count..<0).map { _ in Int.random(in: members.ranks, using: &generator) }
        let all: [Member]? = members.count <= ranks.count ? try members.all() : nil
        return reply(try ranks.map { try all?[$0] ?? members.member(at: $0) }, isPaired: isPaired)
    }

    /// Returns `count` different members, which has to be fewer than all. It shuffles only as many ranks as it needs.
    static func sample(_ count: Int, of members: any MemberView, using generator: inout SeededGenerator) throws
        -> [Member]
    {
        var moved: [Int: Int] = [:]
        return try (0..<count).map { place in
            let other = Int.random(in: place..<members.count, using: &generator)
            return try members.member(at: moved.updateValue(moved[place] ?? place, forKey: other) ?? other)
        }
    }

    /// Returns the names of members, alone or each with its value or score.
    static func reply(_ members: some Collection<Member>, isPaired: Bool) -> Reply {
        isPaired ? .pairs(pairs(members)) : .array(members.map { .bulk($0.name) })
    }

    static func pairs(_ members: some Collection<Member>) -> [Reply] {
        var replies: [Reply] = []
        replies.reserveCapacity(2 * members.count)
        for member in members {
            replies.append(.bulk(member.name))
            replies.append(member.valueOrScore)
        }
        return replies
    }

    /// `HSCAN key cursor [MATCH pattern] [COUNT count]`, `SSCAN`, `ZSCAN`
    static func scan(_ call: Invocation, _ kind: ValueKind, as replies: (Member) -> [Reply]) throws -> Reply {
        let (cursor, view) = try (call[2].cursor(), call.value.members(of: kind))
        let options = try ScanOptions(view.count == 0 ? [] : call.arguments.dropFirst(3), takesType: false)
        let (pattern, (members, next)) = (options.pattern, try view.page(from: cursor, count: options.count))
        if let pattern, pattern.stepsPerByte * members.reduce(0, { $0 + $1.name.readableBytes }) > matchingLimit {
            throw CommandError.refused("the pattern is too long for a collection of this size: filter at the client")
        }
        return .array([
            .string(String(next)), .array(members.flatMap { pattern?.matches($0.name) == false ? [] : replies($0) }),
        ])
    }

}
