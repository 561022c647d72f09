import StateMachines

/// The commands for sets.
enum SetCommands {
    static let all: [ValueCommand] = [
        .read("scard", 2) { try MemberCommands.count(&$0, .set) },
        .read("smembers", 2) { .set(try $0.members(of: .set).ordered.map { .bulk($0.name) }) },
        .read("sismember", 3) { .flag(try $0.members(of: .set)[$0[2]] != nil) },
        .read("smismember", -3) { try MemberCommands.describeEach(&$0, .set) { .flag($0 != nil) } },
        .read("srandmember", -2) { try MemberCommands.random(&$0, .set) },
        .read("sscan", -3) { try MemberCommands.scan(&$0, .set) { [.bulk($0.name)] } },
        .write("sadd", -3, add),
        .write("srem", -3) { try MemberCommands.remove(&$0, .set) },
        .write("spop", -2, pop),
    ]

    /// `SADD key member [member …]`
    private static func add(_ call: inout Invocation) throws -> Reply {
        var members = try call.members(of: .set)
        let oldCount = members.count
        for name in call.arguments.dropFirst(2) { members.update(Member(name: name)) }
        if members.count > oldCount { try call.store(members.ordered, as: .set) }
        return .integer(members.count - oldCount)
    }

    /// `SPOP key [count]`
    private static func pop(_ call: inout Invocation) throws -> Reply {
        guard call.arguments.count <= 3 else { throw CommandError.syntax }
        let count = try call.argument(2)?.count()
        let members = try call.members(of: .set).ordered
        var generator = MemberCommands.generator()
        let popped = MemberCommands.sample(count ?? 1, of: members, using: &generator).map(\.name)
        if case let names = Set(popped), !names.isEmpty {
            try call.store(members.filter { !names.contains($0.name) }, as: .set)
        }
        return count == nil ? .optional(popped.first) : .set(popped.map(Reply.bulk))
    }
}
