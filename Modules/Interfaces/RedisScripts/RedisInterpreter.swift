import Coordinator
import NIOPosix
import RedisCommands
import StateMachines

/// Runs the programs of the Redis port. Each thread has its own Lua, from its first script on.
package enum RedisInterpreter {
    /// Decodes and runs a `Program`, and returns the packed array of its replies.
    package static let run: ProgramInterpreter = { (bytes, state) throws(RequestFailure) in
        guard let program = try? Program(decoding: bytes) else {
            throw .invalid("the node that coordinates this key cannot read the program: upgrade it")
        }
        let earlierWork = state.work
        defer { state.work = max(earlierWork, state.work - TimeShare.freeWork) }
        let replies = try program.run(on: &state) { (script, state) throws(RequestFailure) in
            try engine().run(script, on: &state, earlierWork: earlierWork)
        }
        return Reply.array(replies).packed
    }

    /// Returns the SHA-1 of a script, in lower-case hexadecimal digits.
    package static func digest(of source: ByteBuffer) throws(CommandError) -> String {
        if let absence = Libraries.absence { throw CommandError(absence) }
        return Libraries.sha1(of: source)
    }

    /// Throws unless a script compiles.
    package static func check(_ source: ByteBuffer) throws(CommandError) {
        let failure: CommandError?
        do {
            failure = try engine().compilationError(of: source)
        } catch {
            throw CommandError(error.description)
        }
        if let failure { throw failure }
    }

    // No thread sees the engine of another.
    private nonisolated(unsafe) static let engines = ThreadSpecificVariable<ScriptEngine>()

    private static func engine() throws(RequestFailure) -> ScriptEngine {
        if let engine = engines.currentValue { return engine }
        let engine = try ScriptEngine()
        engines.currentValue = engine
        return engine
    }
}
