import CLua
import RedisCommands
import StateMachines

/// A Lua state in which each script finds what the ``Prelude`` has left, and nothing of earlier scripts.
final class Sandbox {
    enum Result {
        case returned(LuaValue)
        /// The line is 0 if it is not known.
        case raised(LuaValue, line: Int)
    }

    private let lua: OpaquePointer

    /// Requires that ``Libraries/absence`` is `nil`.
    init?() {
        let host: toystore_lua_host = { lua, api, function in
            Sandbox.call(function, of: &api.assumingMemoryBound(to: ScriptAPI.self).pointee, in: lua)
        }
        guard let lua = toystore_lua_create(Prelude.source, host) else { return nil }
        self.lua = lua
    }

    deinit { toystore_lua_destroy(lua) }

    /// Returns the bytecode of a script.
    func compile(_ source: ByteBuffer, within budget: ScriptBudget) throws(ScriptFailure) -> ByteBuffer {
        defer { toystore_lua_exchange(lua, nil, 0) }
        let outcome = source.withUnsafeReadableBytes {
            toystore_lua_compile(lua, $0.baseAddress, $0.count, budget.forLua(mayWait: false))
        }
        try budget.check(outcome.status)
        guard outcome.status == .returned else {
            throw .rejected(CommandError("Error compiling script (new function): \(Self.value(in: lua).text ?? "")"))
        }
        return Self.bytes(in: lua)
    }

    func run(
        _ bytecode: ByteBuffer, input: LuaValue, api: inout ScriptAPI, within budget: ScriptBudget
    ) throws(ScriptFailure) -> Result {
        defer { toystore_lua_exchange(lua, nil, 0) }
        guard Self.pass(input, to: lua) else { throw budget.lackOfMemory }
        let outcome = withUnsafeMutablePointer(to: &api) { api in
            bytecode.withUnsafeReadableBytes {
                toystore_lua_run(lua, $0.baseAddress, $0.count, budget.forLua(mayWait: true), api)
            }
        }
        if let failure = api.failure { throw failure }
        try budget.check(outcome.status)
        let value = Self.value(in: lua)
        return outcome.status == .returned ? .returned(value) : .raised(value, line: Int(outcome.line))
    }

    private static func call(_ number: Int32, of api: inout ScriptAPI, in lua: OpaquePointer) -> toystore_lua_status {
        if number == toystore_lua_await_memory {
            api.awaitMemory()
            return .returned
        }
        // A command that reads a large value raises the budget.
        defer { toystore_lua_allow(lua, api.budget.memory, api.budget.exchange) }
        return switch api.call(ScriptAPI.Function.all[Int(number)], value(in: lua).elements) {
        case .returning(let value): pass(value, to: lua) ? .returned : .memory
        case .raising(let error): pass(error, to: lua) ? .raised : .memory
        case .stopping: .stopped
        }
    }

    private static func bytes(in lua: OpaquePointer) -> ByteBuffer {
        var count = 0
        let start = toystore_lua_exchanged(lua, &count)
        return ByteBuffer(bytes: UnsafeRawBufferPointer(start: start, count: count))
    }

    private static func value(in lua: OpaquePointer) -> LuaValue {
        var bytes = bytes(in: lua)
        return LuaValue(readingFrom: &bytes)
    }

    /// Returns `false` for lack of memory.
    private static func pass(_ value: LuaValue, to lua: OpaquePointer) -> Bool {
        var bytes = ByteBuffer(capacity: 256)
        value.write(to: &bytes)
        return bytes.withUnsafeReadableBytes { toystore_lua_exchange(lua, $0.baseAddress, $0.count) }
    }
}
