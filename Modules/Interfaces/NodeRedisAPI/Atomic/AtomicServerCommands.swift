import Coordinator
import KeyQueries
import NIOCore
import NodeGate
import RedisCommands
import StateMachines

/// The commands about the server that differ at the atomic port.
struct AtomicServerCommands {
    private static let eventsName: String = "notify-keyspace-events"

    let api: RedisAPI
    let router: DatabaseRouter
    let client: Client

    /// Returns what has to be done for a command; `nil` if both ports do the same.
    func command(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Command? {
        switch (name, arguments.dropFirst().first?.keyword) {
        case (.flushall, _): try flush(arguments)
        case (.info, _):
            info(ServerInfo.sections(in: arguments), isForKeys: arguments.contains { $0.keyword == "keyspace" })
        case (.wait, _): .reply(try wait(arguments))
        case (.role, _): .reply(role)
        case (.monitor, _): try notify(.monitor) { .query(.change(.monitor)) }
        case (.config, "get"): try parameters(arguments)
        case (.config, "set"): try configure(arguments[2...])
        case (.slowlog, _): try slowLog(arguments)
        case (.client, "list"): clients(where: try ClientList.selection(arguments[2...]))
        case (.client, "reply"):
            throw CommandError(.refused, "CLIENT REPLY is not supported: only its reply shows that a write is kept")
        case (.client, "unblock"): try unblock(arguments)
        case (.cluster, _), (.readonly, _), (.readwrite, _):
            throw CommandError("This instance has cluster support disabled")
        default: nil
        }
    }

    /// `ROLE`. A node that is cut off answers as a replica without a master, so clients ask their Sentinels again.
    private var role: Reply {
        guard api.isCutOff else { return .array([.string("master"), .integer(0), .array([])]) }
        return .array([.string("slave"), .string("?"), .integer(0), .string("connect"), .integer(-1)])
    }

    // MARK: All databases

    private func databases(writable: Bool) -> ArraySlice<Int> {
        DatabaseStep.databases.filter { router.login.caller?.may(write: writable, atomicDatabase: $0) != false }[...]
    }

    /// Returns the rounds that do the same in some databases, one after the other.
    private func each(_ work: DatabaseStep.Work, in rest: ArraySlice<Int>, then last: Command = .reply(.ok)) -> Command
    {
        guard let number = rest.first else { return last }
        return router.round(work, in: number) { reply in
            guard case .error(let text) = reply else { return each(work, in: rest.dropFirst(), then: last) }
            return .reply(
                rest.startIndex == 0
                    ? reply
                    : Reply(.uncertain, "the databases before \(number) were changed, and that one failed: \(text)"))
        }
    }

    /// `FLUSHALL [ASYNC | SYNC]`
    private func flush(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        for number in DatabaseStep.databases { try router.login.check(writing: true, atomicDatabase: number) }
        return each(.call(.command([ByteBuffer(string: "flushdb")] + arguments[1...])), in: databases(writable: true))
    }

    /// Clients send `INFO` when they connect. So it does without a slow database, unless it is asked for the keys.
    private func info(
        _ sections: [ServerInfo.Section], isForKeys: Bool, sizes: [ServerInfo.Size] = [], rest: ArraySlice<Int>? = nil
    ) -> Command {
        let rest: ArraySlice<Int> = rest ?? (sections.contains(.keyspace) ? databases(writable: false) : [])
        guard let number = rest.first else {
            return .reply(ServerInfo(api: api, port: client.endpoint.port, sizes: sizes).reply(with: sections))
        }
        return router.round(.sizes, in: number, timeout: isForKeys ? nil : .milliseconds(500)) { reply in
            guard case (.integer(let keys), .integer(let expiring)) = (reply.elements.first, reply.elements.last) else {
                return isForKeys ? .reply(reply) : info(sections.filter { $0 != .keyspace }, isForKeys: false)
            }
            return info(
                sections, isForKeys: isForKeys, sizes: sizes + [(number, keys, expiring)], rest: rest.dropFirst())
        }
    }

    /// `WAIT replicas timeout`. A majority has had each write before its reply, and there is no more to wait for.
    private func wait(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        let wanted: Int = try arguments[1].integer()
        guard let timeout = arguments[2].decimal else {
            throw CommandError("timeout is not an integer or out of range")
        }
        guard timeout >= 0 else { throw CommandError("timeout is negative") }
        return .integer(min(max(wanted, 0), api.gate.writeTerms().owners / 2))
    }

    // MARK: Settings

    /// `CONFIG GET pattern [pattern …]`
    private func parameters(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        var fields: [Reply] = try ServerFacts.parameters(arguments, of: api, overriding: router.port.slowLog.parameters)
            .entries
        guard let index = fields.firstIndex(of: .string(Self.eventsName)) else { return .reply(.map(fields)) }
        return router.round(.events(nil), in: router.database) { reply in
            fields[index + 1] = reply
            return .reply(reply.isError ? reply : .map(fields))
        }
    }

    /// `CONFIG SET name value [name value …]`. Nothing is changed unless all are valid.
    private func configure(_ settings: ArraySlice<ByteBuffer>) throws(CommandError) -> Command {
        guard settings.count >= 2 else { throw .argumentCount(of: "config|set") }
        guard settings.count.isMultiple(of: 2), settings.count <= 32 else { throw .syntax }
        let (name, value): (String, ByteBuffer) = (
            settings[settings.startIndex].keyword, settings[settings.startIndex + 1]
        )
        let rest: Command = settings.count == 2 ? .reply(.ok) : try configure(settings.dropFirst(2))
        func invalid(_ reason: String) -> CommandError {
            CommandError("CONFIG SET failed (possibly related to argument '\(name)') - \(reason)")
        }
        if name == Self.eventsName {
            guard let events = KeyEvents(letters: String(buffer: value)) else {
                throw invalid("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.")
            }
            try router.login.check(writing: true, atomicDatabase: nil)
            return each(.events(events), in: databases(writable: true), then: rest)
        }
        guard let range = SlowLog.settings[name] else {
            throw CommandError(
                .refused,
                "CONFIG SET changes only \(Self.eventsName) and the slow log. \(Omission.administration.reason)")
        }
        guard let number = value.decimal else { throw invalid("argument couldn't be parsed into an integer") }
        guard range.contains(number) else {
            throw invalid("argument must be between \(range.lowerBound) and \(range.upperBound) inclusive")
        }
        return try notify(.slowSetting, .array([.status(name), .integer(number)])) { rest }
    }

    // MARK: Other clients

    private func notify(_ notice: AtomicPort.Notice, _ content: Reply = .null, then next: @escaping () -> Command)
        throws(CommandError) -> Command
    {
        try router.login.check(ClientOperation(.connections))
        return .query(.publish(notice.message(content)) { $0.isError ? .reply($0) : next() })
    }

    /// `SLOWLOG GET [count]`, `SLOWLOG LEN`, `SLOWLOG RESET`
    private func slowLog(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        try router.login.check(ClientOperation(.connections))
        let log: SlowLog = router.port.slowLog
        // A poll follows the notices of this connection's earlier commands.
        switch (arguments[1].keyword, arguments.count) {
        case ("get", ...3):
            guard let count = arguments.count == 3 ? arguments[2].decimal : 10, count >= -1 else {
                throw CommandError("count should be greater than or equal to -1")
            }
            return .query(.poll(.host) { _ in .reply(log.latest(count < 0 ? .max : count)) })
        case ("len", 2): return .query(.poll(.host) { _ in .reply(.integer(log.count)) })
        case ("reset", 2): return try notify(.slowReset) { .reply(.ok) }
        default: return .reply(try CommandName.slowlog.help(arguments))
        }
    }

    /// `CLIENT LIST`, with the clients of all members that answer. Queues find their workers in it.
    private func clients(where isWanted: @escaping (String) -> Bool) -> Command {
        .query(
            .poll(.clients) { result in
                if result.answers.isEmpty, let failure = result.failure { return .reply(Reply(failure)) }
                let lists: [[RedisAnswer.Entry]] = result.answers.values.compactMap(\.entries)
                guard lists.count == result.answers.count else {
                    return .reply(Reply(.refused, "there are too many clients for one answer"))
                }
                let lines: [String] = lists.joined().map { String(buffer: $0.name) }
                return .reply(.text(lines.filter(isWanted).sorted().joined()))
            })
    }

    /// `CLIENT UNBLOCK id [TIMEOUT | ERROR]`
    private func unblock(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        guard (3...4).contains(arguments.count) else { throw .argumentCount(of: "client|unblock") }
        let reply: Reply =
            switch arguments[3...].first?.keyword {
            case nil, "timeout": .nullArray
            case "error": .error("UNBLOCKED client unblocked via CLIENT UNBLOCK")
            default: throw CommandError("CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
            }
        return .query(
            .publish(
                AtomicPort.Notice.unblock.message(.array([.integer(try arguments[2].integer()), reply])), then: nil))
    }
}

extension Reply {
    fileprivate var entries: [Reply] {
        if case .map(let entries) = self { entries } else { [] }
    }
}
