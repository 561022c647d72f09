/// The exit status of the program.
package enum ExitStatus: Int32 {
    case success = 0
    /// Not found, several siblings, or a failed precondition.
    case no = 1
    /// Wrong usage, or a restore that needs a choice to go on.
    case usage = 2
    /// The cluster cannot serve the request, or cannot be reached.
    case cannotServe = 3
    /// Not all of the output could be written, or the files of a backup could not be used.
    case notWritten = 4
    /// An increment or a write with --atomic may have taken effect.
    case unknown = 5
    /// The cluster has denied the login or the request.
    case denied = 6
    /// `lock` has lost its lock, and has ended the command. This is EX_TEMPFAIL.
    case lockLost = 75
    /// `lock` or `trigger` cannot run its command.
    case cannotRun = 126
    /// `lock` or `trigger` does not find its command.
    case noSuchProgram = 127
    /// The reader of the output has ended; nothing is reported.
    case readerEnded = 141
}

/// Why a command failed: a message for people, and a status for scripts.
package struct CommandFailure: Error, Equatable {
    package let status: ExitStatus
    package let message: String
    /// A last sentence that ends with a command. Nothing follows it, so that it can be copied.
    package var remedy: String?
    /// Whether the cause is data that no owner has.
    package var isLoss: Bool = false
    /// Whether the message needs no prefix: those of the argument parser begin with “Error:”.
    private let isWhole: Bool

    package init(_ status: ExitStatus, _ message: String, isWhole: Bool = false) {
        self.status = status
        self.message = message
        self.isWhole = isWhole
    }

    package var text: String { remedy.map { "\(message) \($0)" } ?? message }

    /// The message as it is printed.
    package var line: String { (isWhole ? "" : "toystore: ") + text + "\n" }

    /// Returns the failure with a further sentence, such as one about what has been done so far.
    package func adding(_ sentence: String) -> CommandFailure {
        var longer = CommandFailure(status, "\(message) \(sentence)")
        longer.remedy = remedy
        longer.isLoss = isLoss
        return message.isEmpty ? self : longer
    }

    /// Returns a message without the logins of the URLs among some arguments, even of misspelled or misplaced ones.
    package static func hidingLogins(of arguments: [String], in message: String) -> String {
        arguments.reduce(message) { text, word in
            guard let start = word.firstRange(of: ":/")?.lowerBound, let end = word[start...].lastIndex(of: "@") else {
                return text
            }
            return text.replacing(word[start...end], with: "://…@")
        }
    }
}
