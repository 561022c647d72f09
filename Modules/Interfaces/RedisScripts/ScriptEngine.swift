import Coordinator
import RedisCommands
import StateMachines

/// Compiles and runs scripts, for one thread.
final class ScriptEngine {
    /// The maximum size of a script, in bytes.
    static let sourceLimit = 64 << 10

    private let sandbox: Sandbox
    private var share: TimeShare
    private(set) var cache = ScriptCache()

    init(share: TimeShare = TimeShare()) throws(RequestFailure) {
        if let absence = Libraries.absence { throw .invalid(absence) }
        guard let sandbox = Sandbox() else { throw .invalid("Lua could not be started: the node lacks memory") }
        self.sandbox = sandbox
        self.share = share
    }

    /// Returns why a script does not compile, or `nil` if it does.
    func compilationError(of source: ByteBuffer) throws(RequestFailure) -> CommandError? {
        var time = share.limit
        do {
            _ = try compiled(source, within: &time)
            return nil
        } catch {
            guard case .rejected(let reason) = error else { throw failure(for: error) }
            return reason
        }
    }

    /// Returns the reply of a script. Throws if it must have no effect.
    ///
    /// - Parameters:
    ///   - script: The script, with its arguments.
    ///   - state: The value of its key.
    ///   - earlierWork: The state's work when the script's program began.
    func run(_ script: Program.Script, on state: inout ProgramState, earlierWork: Int) throws(RequestFailure) -> Reply {
        let allowance = try share.allowance(on: state, earlierWork: earlierWork)
        var (time, hasHitLimit) = (allowance, false)
        defer { share.record(allowance - time, hasHitLimit: hasHitLimit, on: &state) }
        do {
            let reply = try reply(of: script, on: &state, within: &time)
            state.work += TimeShare.work(ofReply: reply.packedByteLimit)
            return reply
        } catch {
            if case .rejected(let reason) = error { return .error(reason.text) }
            if case .exceeded = error { hasHitLimit = true }
            throw error == .exceeded(.time) && allowance < share.limit ? TimeShare.busy : failure(for: error)
        }
    }

    private func reply(
        of script: Program.Script, on state: inout ProgramState, within time: inout Int
    ) throws(ScriptFailure) -> Reply {
        let compiled = try compiled(script.source, within: &time)
        if script.isReadOnly, compiled.header.writes == .declared {
            throw .rejected(CommandError("Can not execute a script with write flag using *_ro command."))
        }
        var api = ScriptAPI(
            state: state, key: script.keys.first, isReadOnly: script.isReadOnly || compiled.header.writes == .excluded)
        let input = LuaValue.array([
            .array(script.keys.map { .string($0) }), .array(script.arguments.map { .string($0) }),
        ])
        let result = try sandbox.run(compiled.bytecode, input: input, api: &api, within: &time)
        // The time of the script includes the work of its commands.
        api.state.work = state.work
        state = api.state
        switch result {
        case .returned(let value):
            return Reply(value, version: api.version)
        case .raised(let error, let line):
            let place = line > 0 ? " script: \(Libraries.sha1(of: script.source)), on @user_script:\(line)." : ""
            return .error(error.errorText + place)
        }
    }

    private func compiled(_ source: ByteBuffer, within time: inout Int) throws(ScriptFailure) -> CompiledScript {
        guard source.readableBytes <= Self.sourceLimit else {
            throw .rejected(CommandError("the script has more than \(Self.sourceLimit) bytes. Pass its data in ARGV"))
        }
        if let known = cache[source] { return known }
        var body = source
        let header: ScriptHeader
        do { header = try ScriptHeader(removingFrom: &body) } catch { throw .rejected(error) }
        let compiled = CompiledScript(header: header, bytecode: try sandbox.compile(body, within: &time))
        cache.insert(compiled, for: source)
        return compiled
    }

    private func failure(for failure: ScriptFailure) -> RequestFailure {
        switch failure {
        case .rejected(let error): .invalid(error.text)
        case .refused(let reason): .invalid("\(reason). The script had no effect")
        case .exceeded(let limit):
            .invalid(
                "the script \(limit.excess(ofTime: share.limit)), and had no effect. "
                    + "Other clients wait while it runs: do less in one script")
        }
    }
}
