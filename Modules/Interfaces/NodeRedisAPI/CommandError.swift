import NIOCore

/// The reason why a command is rejected before it has any effect. Errors that Redis has too use its texts, because
/// clients match them.
struct CommandError: Error, Equatable {
    /// The code, and a message.
    let text: String

    init(_ message: String, code: String = "ERR") {
        text = "\(code) \(message)"
    }

    static let syntax = CommandError("syntax error")
    static let notAnInteger = CommandError("value is not an integer or out of range")

    static func argumentCount(of command: String) -> CommandError {
        CommandError("wrong number of arguments for '\(command)' command")
    }

    static func unknownCommand(_ arguments: [ByteBuffer]) -> CommandError {
        var quoted = ""
        for argument in arguments.dropFirst() {
            guard quoted.utf8.count < ByteBuffer.excerptBytes else { break }
            quoted += "'\(argument.excerpt)' "
        }
        return CommandError("unknown command '\(arguments[0].excerpt)', with args beginning with: \(quoted)")
    }

    /// Creates the error for a command or an option that Redis has, and that is left out here.
    static func unsupported(_ name: String, _ omission: Omission) -> CommandError {
        CommandError("\(name.uppercased()) is not supported: \(omission.reason)")
    }
}
