import StateMachines

/// The reason why a command is rejected before it has any effect. Errors that Redis has too use its texts, because
/// clients match them.
package struct CommandError: Error, Equatable {
    /// The code, and a message.
    package let text: String

    package init(_ message: String, code: String = "ERR") {
        text = "\(code) \(message)"
    }

    package static let syntax = CommandError("syntax error")
    package static let notAnInteger = CommandError("value is not an integer or out of range")
    package static let wrongType = CommandError(
        "Operation against a key holding the wrong kind of value", code: "WRONGTYPE")

    /// Returns the error for a limit that Redis does not have. Its code is not `ERR`, which phpredis does not throw.
    package static func refused(_ message: String) -> CommandError { CommandError(message, code: "REFUSED") }

    /// Returns the message of a reply that is such an error.
    package static func refusal(in reply: Reply) -> Substring? {
        if case .error(let text) = reply, text.hasPrefix("REFUSED ") { text.dropFirst(8) } else { nil }
    }

    package static func argumentCount(of command: String) -> CommandError {
        CommandError("wrong number of arguments for '\(command)' command")
    }

    package static func unknownCommand(_ arguments: [ByteBuffer]) -> CommandError {
        var quoted = ""
        for argument in arguments.dropFirst() {
            guard quoted.utf8.count < ByteBuffer.excerptBytes else { break }
            quoted += "'\(argument.excerpt)' "
        }
        return CommandError("unknown command '\(arguments[0].excerpt)', with args beginning with: \(quoted)")
    }
}
