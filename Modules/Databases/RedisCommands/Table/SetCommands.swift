import StateMachines

/// The commands for sets.
enum SetCommands {
    static let all: [ValueCommand] = [
        .read("scard", 2) { try MemberCommands.count($0, .set) },
        .read("smembers", 2) { .set(try $0.value.members(of: .set).all().map { .bulk($0.name) }) },
        .read("sismember", 3) { .flag(try $0.value.members(of: .set).member(named: $0[2]) != nil) },
        .read("smismember", -3) { try MemberCommands.describeEach($0, .set) { .flag($0 != nil) } },
        .read("srandmember", -2) { try MemberCommands.random($0, .set) },
        .read("sscan", -3) { try MemberCommands.scan($0, .set) { [.bulk($0.name)] } },
        .write("sadd", -3, add),
        .write("srem", -3) { try MemberCommands.remove($0, .set) },
        .write("spop", -2, pop),
    ]

    /// `SADD key member [member …]`
    private static func add(_ call: Invocation) throws -> Reply {
        let members = try call.value.members(of: .set)
        let oldCount = members.count
        try members.update(
            call.arguments.dropFirst(2).filter { try members.member(named: $0) == nil }.map { Member(name: $0) })
        return .integer(members.count - oldCount)
    }

    /// `SPOP key [count]`
    private static func pop(_ call: Invocation) throws -> Reply {
        guard call.arguments.count <= 3 else { throw CommandError.syntax }
        let count = try call.argument(2)?.count()
        let members = try call.value.members(of: .set)
        let popped: [ByteBuffer]
        if count ?? 1 < members.count {
            var generator = call.value.generator()
            popped = try MemberCommands.sample(count ?? 1, of: members, using: &generator).map(\.name)
            for name in popped { try members.remove(name) }
        } else {
            popped = try members.all().map(\.name)
            try members.remove(ranks: members.ranks)
        }
        return count == nil ? .optional(popped.first) : .set(popped.map(Reply.bulk))
    }
}
