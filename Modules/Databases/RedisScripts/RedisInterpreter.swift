import Causality
import Coordinator
import NIOPosix
import RedisCommands
import StateMachines

/// Runs the programs of the Redis port, on any number of threads. Each has its own Lua, from its first script on.
package enum RedisInterpreter {
    /// The release of Redis whose replies both ports give. Clients choose their commands by it.
    package static let redisVersion: String = "7.0.0"
    /// The default of `--script-time-limit`.
    package static let standardTimeLimit: Duration = Program.standardTimeLimit
    /// The interpreter with that limit.
    package static let run: ProgramInterpreter = limited(to: standardTimeLimit)

    /// Returns a function that decodes and runs a `Program`, and returns the packed array of its replies.
    ///
    /// - Parameters:
    ///   - timeLimit: The processor time of one program.
    ///   - memory: What large scripts wait for. A thread keeps that of its first script.
    package static func limited(to timeLimit: Duration, sharing memory: ScriptMemory = .shared) -> ProgramInterpreter {
        { (bytes, state) throws(RequestFailure) in
            guard let program = try? Program(decoding: bytes) else {
                throw .invalid("the node that coordinates this key cannot read the program: upgrade it")
            }
            return try program.output(on: &state, within: timeLimit) { (script, context) throws(RequestFailure) in
                try engine(sharing: memory).run(script, in: &context)
            }
        }
    }

    /// Returns such a function for an event loop. It throws at a script, and if a transaction exceeds a millisecond.
    package static func quick(within timeLimit: Duration) -> ProgramInterpreter {
        { (bytes, state) throws(RequestFailure) in
            let refusal: RequestFailure = .busy(retryAfterMilliseconds: 0)
            guard let program = try? Program(decoding: bytes) else { throw refusal }
            return try program.output(on: &state, within: min(timeLimit, .milliseconds(1))) {
                (_, _) throws(RequestFailure) in throw refusal
            }
        }
    }

    /// Runs a script of a database.
    package static func run(_ script: Program.Script, in context: inout Program.Context) throws(RequestFailure) -> Reply
    {
        try engine(sharing: .databases).run(script, in: &context)
    }

    /// Does a job on the thread for programs that need no proposer, and must not hold up an event loop.
    package static func performWithoutKey(_ job: @escaping @Sendable () -> Void) {
        threadWithoutKey.submit { _ in job() }
    }

    /// Returns the SHA-1 of a script, in lower-case hexadecimal digits.
    package static func digest(of source: ByteBuffer) throws(CommandError) -> String {
        if let absence = Libraries.absence { throw .refused(absence) }
        return Libraries.sha1(of: source)
    }

    /// Throws unless a script compiles.
    package static func check(_ source: ByteBuffer) throws(CommandError) {
        let failure: CommandError?
        do {
            failure = try engine().compilationError(of: source)
        } catch {
            throw .refused(error.description)
        }
        if let failure { throw failure }
    }

    private static let threadWithoutKey: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        return pool
    }()

    // No thread sees the engine of another.
    private nonisolated(unsafe) static let engines = ThreadSpecificVariable<ScriptEngine>()

    private static func engine(sharing memory: ScriptMemory = .shared) throws(RequestFailure) -> ScriptEngine {
        if let engine = engines.currentValue { return engine }
        let engine = try ScriptEngine(memory: memory)
        engines.currentValue = engine
        return engine
    }
}
