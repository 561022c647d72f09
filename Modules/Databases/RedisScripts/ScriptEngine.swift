import Coordinator
import RedisCommands
import StateMachines

/// Compiles and runs scripts, for one thread.
final class ScriptEngine {
    /// The maximum size of a script, in bytes.
    static let sourceLimit = 64 << 10

    private let sandbox: Sandbox
    private let memory: ScriptMemory
    private(set) var cache = ScriptCache()

    init(memory: ScriptMemory = .shared) throws(RequestFailure) {
        self.memory = memory
        if let absence = Libraries.absence { throw .invalid(absence) }
        guard let sandbox = Sandbox() else { throw .invalid("Lua could not be started: the node lacks memory") }
        self.sandbox = sandbox
    }

    /// Returns why a script does not compile, or `nil` if it does.
    func compilationError(of source: ByteBuffer) throws(RequestFailure) -> CommandError? {
        // An event loop calls this. The largest ordinary script compiles in a few milliseconds.
        let budget = ScriptBudget(until: ProcessorDeadline(after: .milliseconds(100)), valueByteLimit: 0)
        do {
            _ = try compiled(source, within: budget)
            return nil
        } catch {
            switch error {
            case .rejected(let reason): return reason
            case .ended(let failure): throw failure
            }
        }
    }

    /// Returns the reply of a script. Throws if its program must have no effect.
    func run(_ script: Program.Script, in context: inout Program.Context) throws(RequestFailure) -> Reply {
        do {
            return try reply(of: script, in: &context)
        } catch {
            switch error {
            case .rejected(let reason): return .error(reason.text)
            case .ended(let failure): throw failure
            }
        }
    }

    private func reply(of script: Program.Script, in context: inout Program.Context) throws(ScriptFailure) -> Reply {
        let budget = ScriptBudget(
            until: context.deadline, valueByteLimit: context.value.byteLimit, in: context.database)
        let compiled = try compiled(script.source, within: budget)
        if script.isReadOnly, compiled.header.writes == .declared {
            throw .rejected(CommandError("Can not execute a script with write flag using *_ro command."))
        }
        var api = ScriptAPI(
            in: context, key: script.keys.first, budget: budget, memory: memory,
            isReadOnly: script.isReadOnly || compiled.header.writes == .excluded)
        defer { api.releaseMemory() }
        let input = LuaValue.array([
            .array(script.keys.map { .string($0) }), .array(script.arguments.map { .string($0) }),
        ])
        let result = try sandbox.run(compiled.bytecode, input: input, api: &api, within: budget)
        context = api.context
        switch result {
        case .returned(let value):
            return Reply(value, version: api.version)
        case .raised(let error, let line):
            let place = line > 0 ? " script: \(Libraries.sha1(of: script.source)), on @user_script:\(line)." : ""
            return .error(error.errorText + place)
        }
    }

    private func compiled(_ source: ByteBuffer, within budget: ScriptBudget) throws(ScriptFailure) -> CompiledScript {
        guard source.readableBytes <= Self.sourceLimit else {
            throw .rejected(.refused("the script has more than \(Self.sourceLimit) bytes. Pass its data in ARGV"))
        }
        if let known = cache[source] { return known }
        var body = source
        let header: ScriptHeader
        do { header = try ScriptHeader(removingFrom: &body) } catch { throw .rejected(error) }
        let compiled = CompiledScript(header: header, bytecode: try sandbox.compile(body, within: budget))
        cache.insert(compiled, for: source)
        return compiled
    }
}
