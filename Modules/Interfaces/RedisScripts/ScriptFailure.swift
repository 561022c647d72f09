import CLua
import RedisCommands

/// Why a script has not run to its end, or to an error of its own.
enum ScriptFailure: Error, Equatable {
    enum Limit {
        case instructions, time, memory, depth

        /// What a script has done to exceed the limit, given that of the time in nanoseconds.
        func excess(ofTime time: Int) -> String {
            switch self {
            case .instructions: "needs more than \(Sandbox.instructionLimit) instructions"
            case .time: "needs more than \(time / 1_000_000) ms"
            case .memory:
                "allocates more than \(toystore_lua_memory_limit >> 20) MiB, "
                    + "or passes more than \(Sandbox.exchangeLimit >> 20) MiB at once"
            case .depth: "nests tables, calls or a pattern too deeply"
            }
        }
    }

    /// It has not begun. The error is its reply, and the rest of a transaction goes on.
    case rejected(CommandError)
    /// It has asked for something that Redis might do, and that Toystore does not.
    case refused(String)
    case exceeded(Limit)
}
