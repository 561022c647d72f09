import StateMachines

/// What the commands for hashes, sets and sorted sets have in common.
enum MemberCommands {
    /// The maximum number of random members in a reply that may repeat them.
    static let repetitionLimit = 100_000
    /// The maximum number of steps that the pattern of a scan may take in the worst case.
    static let matchingLimit = 1 << 26

    static func count(_ call: inout Invocation, _ kind: ValueKind) throws -> Reply {
        .integer(try call.members(of: kind).count)
    }

    /// Describes each member that the arguments name, or its absence.
    static func describeEach(_ call: inout Invocation, _ kind: ValueKind, as reply: (Member?) -> Reply) throws -> Reply
    {
        let members = try call.members(of: kind)
        return .array(call.arguments.dropFirst(2).map { reply(members[$0]) })
    }

    /// `HDEL key field [field …]`, `SREM`, `ZREM`
    static func remove(_ call: inout Invocation, _ kind: ValueKind) throws -> Reply {
        let (members, names) = (try call.members(of: kind), Set(call.arguments.dropFirst(2)))
        let kept = members.ordered.filter { !names.contains($0.name) }
        if kept.count < members.count { try call.store(kept, as: kind) }
        return .integer(members.count - kept.count)
    }

    /// `HRANDFIELD key [count [WITHVALUES]]`, `SRANDMEMBER`, `ZRANDMEMBER`. A negative count allows repetitions.
    static func random(_ call: inout Invocation, _ kind: ValueKind, pairedBy option: String? = nil) throws -> Reply {
        if option == nil, call.arguments.count > 3 { throw CommandError.syntax }
        var generator = generator()
        guard let count = try call.argument(2)?.integer() else {
            return .optional(try call.members(of: kind).ordered.randomElement(using: &generator)?.name)
        }
        guard count != .min else {
            throw CommandError("value is out of range, value must between \(-Int.max) and \(Int.max)")
        }
        let isPaired = call.arguments.count == 4 && call[3].keyword == option
        guard isPaired || call.arguments.count == 3 else { throw CommandError.syntax }
        if isPaired, abs(count) > .max / 2 { throw CommandError("value is out of range") }

        let members = try call.members(of: kind).ordered
        guard count < 0, !members.isEmpty else {
            return reply(sample(max(count, 0), of: members, using: &generator), isPaired: isPaired)
        }
        guard -count <= repetitionLimit else {
            throw CommandError("value is out of range: a reply has at most \(repetitionLimit) random elements")
        }
        call.spend(-count * Cost.element)
        return reply((count..<0).compactMap { _ in members.randomElement(using: &generator) }, isPaired: isPaired)
    }

    /// Returns a generator with a seed from the system. A program may run several times with different results, because
    /// only one run counts, with both its value and its output.
    static func generator() -> SeededGenerator { SeededGenerator(seed: .random(in: .min ... .max)) }

    /// Returns up to `count` different members.
    static func sample(_ count: Int, of members: [Member], using generator: inout SeededGenerator) -> [Member] {
        count < members.count ? Array(members.shuffled(using: &generator).prefix(count)) : members
    }

    /// Returns the names of members, alone or each with its value or score.
    static func reply(_ members: some Sequence<Member>, isPaired: Bool) -> Reply {
        isPaired ? .pairs(pairs(members)) : .array(members.map { .bulk($0.name) })
    }

    static func pairs(_ members: some Sequence<Member>) -> [Reply] {
        members.reduce(into: []) { replies, member in
            replies.append(.bulk(member.name))
            replies.append(member.valueOrScore)
        }
    }

    /// `HSCAN key cursor [MATCH pattern] [COUNT count]`, `SSCAN`, `ZSCAN`. All members are on one page.
    static func scan(_ call: inout Invocation, _ kind: ValueKind, as replies: (Member) -> [Reply]) throws -> Reply {
        _ = try call[2].cursor()
        var members = try call.members(of: kind).ordered
        if !members.isEmpty, let pattern = try pattern(in: call.arguments.dropFirst(3)) {
            let steps = pattern.stepsPerByte * members.reduce(0) { $0 + $1.name.readableBytes }
            guard steps <= matchingLimit else {
                throw CommandError("the pattern is too long for a collection of this size: filter at the client")
            }
            call.spend(steps / Cost.scannedBytes)
            members.removeAll { !pattern.matches($0.name) }
        }
        return .array([.string("0"), .array(members.flatMap(replies))])
    }

    private static func pattern(in options: ArraySlice<ByteBuffer>) throws -> GlobPattern? {
        var (rest, pattern) = (options, ByteBuffer?.none)
        while let option = rest.popFirst()?.keyword {
            switch (option, rest.popFirst()) {
            case ("match", let argument?): pattern = argument
            case ("count", let argument?) where try argument.integer() > 0: break
            default: throw CommandError.syntax
            }
        }
        return try pattern.map(GlobPattern.init(argument:))
    }
}
