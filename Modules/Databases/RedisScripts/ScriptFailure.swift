import Coordinator
import RedisCommands

/// Why a script has not run to its end, or to an error of its own.
enum ScriptFailure: Error, Equatable {
    /// It has not begun. The error is its reply, and the rest of a transaction goes on.
    case rejected(CommandError)
    /// It has exceeded a limit, or has asked for something that Redis might do and Toystore does not. Its program has
    /// no effect.
    case ended(RequestFailure)

    static func refused(_ reason: String) -> ScriptFailure { .ended(.invalid("\(reason). The script had no effect")) }
}
