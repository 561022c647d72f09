import Coordinator
import RedisCommands
import RowGroups
import StateMachines

/// The functions that Redis gives a script, with the state of one run.
struct ScriptAPI {
    enum Function: String, CaseIterable {
        case call = "redis.call"
        case protectedCall = "redis.pcall"
        case errorReply = "redis.error_reply"
        case statusReply = "redis.status_reply"
        case sha1 = "redis.sha1hex"
        case log = "redis.log"
        case setVersion = "redis.setresp"
        case setReplication = "redis.set_repl"
        case random = "math.random"
        case seed = "math.randomseed"

        /// The sandbox knows a function by its position here.
        static let all = allCases
    }

    enum Answer {
        case returning(LuaValue)
        /// Lua adds the caller's position to a string, but not to a table.
        case raising(LuaValue)
        /// The script ends with the ``failure``.
        case stopping
    }

    private(set) var context: Program.Context
    private(set) var version = ProtocolVersion.resp2
    private(set) var failure: ScriptFailure?
    private let key: ByteBuffer?
    let budget: ScriptBudget
    private let isReadOnly: Bool
    private var random = ScriptRandom()
    private let memory: ScriptMemory
    private var hasMemory: Bool = false

    init(in context: Program.Context, key: ByteBuffer?, budget: ScriptBudget, memory: ScriptMemory, isReadOnly: Bool) {
        self.memory = memory
        self.context = context
        self.budget = budget
        self.key = key
        self.isReadOnly = isReadOnly
    }

    /// Blocks until the script may use its whole budget.
    mutating func awaitMemory() {
        memory.take(budget.sharedBytes)
        hasMemory = true
    }

    func releaseMemory() {
        if hasMemory { memory.release(budget.sharedBytes) }
    }

    mutating func call(_ function: Function, _ arguments: [LuaValue]) -> Answer {
        let only = arguments.count == 1 ? arguments[0] : nil
        switch function {
        case .call, .protectedCall:
            do {
                let reply = try perform(arguments)
                let value = LuaValue(reply, version: version)
                if case .error = reply, function == .call { return .raising(value) }
                return .returning(value)
            } catch {
                failure = error
                return .stopping
            }
        case .errorReply, .statusReply:
            guard let only, let text = only.text else { return .returning(.error("wrong number or type of arguments")) }
            return .returning(function == .statusReply ? .table("ok", only) : .error(withOptionalCode: text))
        case .sha1:
            guard let only else { return .raising(.error("wrong number of arguments")) }
            return .returning(.text(Libraries.sha1(of: only.argument ?? ByteBuffer())))
        case .log:
            // A script may run several times, and on a thread that must not wait for a log.
            guard arguments.count >= 2 else { return .raising(.error("redis.log() requires two arguments or more.")) }
            guard let level = arguments[0].integer else {
                return .raising(.error("First argument must be a number (log level)."))
            }
            return (0...3).contains(level) ? .returning(.null) : .raising(.error("Invalid debug level."))
        case .setVersion:
            guard let only else { return .raising(.error("redis.setresp() requires one argument.")) }
            guard let chosen = only.integer.flatMap(ProtocolVersion.init) else {
                return .raising(.error("RESP version must be 2 or 3."))
            }
            version = chosen
            return .returning(.null)
        case .setReplication:
            // Each write is replicated, which is at least what any of the flags asks for.
            guard let only else { return .raising(.error("redis.set_repl() requires two arguments.")) }
            return (0...3).contains(only.integer ?? 0)
                ? .returning(.null)
                : .raising(.error("Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."))
        case .random:
            return random.draw(arguments)
        case .seed:
            return random.seed(arguments)
        }
    }

    /// Runs a command. Throws for what Redis might have done, so that no script is left half done by our refusal.
    private mutating func perform(_ values: [LuaValue]) throws(ScriptFailure) -> Reply {
        let arguments = values.compactMap(\.argument)
        guard arguments.count == values.count else {
            return .error("ERR Lua redis lib command arguments must be strings or integers")
        }
        guard let name = arguments.first?.keyword else {
            return .error("ERR Please specify at least one argument for this redis lib call")
        }
        if let database = context.database { return try perform(arguments, in: database) }
        if name == "publish" { return try publish(arguments) }
        guard let command = ValueCommand.named(name) else { return try performWithoutKey(name, arguments) }
        guard command.accepts(argumentCount: arguments.count) else { return Self.wrongArgumentCount }
        if command.isWrite, isReadOnly { return Self.writeInReadOnlyScript }
        for index in stride(from: 1, to: command.keyStep > 0 ? arguments.count : 2, by: max(command.keyStep, 1)) {
            guard arguments[index] == key else {
                throw .ended(
                    .invalid(
                        "a script can use only the one key that it is given as KEYS[1], "
                            + "and '\(arguments[index].excerpt)' is not that key. The script had no effect. "
                            + "It can use any keys at the atomic port (--redis-atomic-port)"))
            }
        }
        let reply = command.run(arguments, on: context.value)
        if let reason = CommandError.refusal(in: reply) { throw .refused(String(reason)) }
        guard reply.packedByteLimit <= budget.exchange else { throw budget.lackOfMemory }
        return reply
    }

    private func perform(_ arguments: [ByteBuffer], in database: RowDatabase) throws(ScriptFailure) -> Reply {
        let name: String = arguments[0].keyword
        guard let command = DatabaseCommand.named(name) else { return try CommandsOutsideScripts.reply(to: arguments) }
        guard command.accepts(argumentCount: arguments.count) else { return Self.wrongArgumentCount }
        if CommandsOutsideScripts.blocking.contains(name) { return CommandsOutsideScripts.notAllowed }
        if command.isWrite, isReadOnly { return Self.writeInReadOnlyScript }
        do { try command.checkSubcommand(in: arguments) } catch {
            return error == .argumentCount(of: "\(name)|\(arguments[1].keyword)")
                ? Self.wrongArgumentCount : CommandsOutsideScripts.unknown
        }
        let reply: Reply
        do { reply = try database.run(command, arguments, isOfScript: true) } catch { throw .refused(error.reason) }
        guard reply.packedByteLimit <= budget.exchange else { throw budget.lackOfMemory }
        return reply
    }

    /// The subscribers are counted only after the script has ended, so it is told of none.
    private mutating func publish(_ arguments: [ByteBuffer]) throws(ScriptFailure) -> Reply {
        guard arguments.count == 3 else { return Self.wrongArgumentCount }
        guard !isReadOnly else { return Self.writeInReadOnlyScript }
        do { try context.outbox.add(arguments[2], to: arguments[1]) } catch { throw .ended(error) }
        return .integer(0)
    }

    private func performWithoutKey(_ name: String, _ arguments: [ByteBuffer]) throws(ScriptFailure) -> Reply {
        let wall = context.value.wall
        return switch (name, arguments.count) {
        case ("time", 1): .array([.string(String(wall / 1_000)), .string(String(wall % 1_000 * 1_000))])
        case ("ping", 1): .status("PONG")
        case ("ping", 2), ("echo", 2): .bulk(arguments[1])
        case ("ping", _): .error(CommandError.argumentCount(of: name).text)
        case ("time", _), ("echo", _): Self.wrongArgumentCount
        default:
            throw .refused(
                "Unknown Redis command called from script, or one that is not allowed: '\(arguments[0].excerpt)'. "
                    + "A script can call the commands for one key, and PUBLISH, TIME, PING and ECHO")
        }
    }

    private static let writeInReadOnlyScript = Reply.error("ERR Write commands are not allowed from read-only scripts.")
    private static let wrongArgumentCount = Reply.error("ERR Wrong number of args calling Redis command from script")
}

extension LuaValue {
    fileprivate static func error(_ message: String) -> LuaValue { .table("err", .text("ERR " + message)) }

    /// Redis takes the first of several words for the code.
    fileprivate static func error(withOptionalCode given: String) -> LuaValue {
        let text = String(decoding: given.utf8.dropFirst(given.utf8.first == UInt8(ascii: "-") ? 1 : 0), as: UTF8.self)
        return .table("err", .text((text.utf8.contains(UInt8(ascii: " ")) ? text : "ERR " + text).trimmingLineBreaks))
    }
}
