import ArgumentParser
import CommandSupport
import NIOConcurrencyHelpers

/// A command that works on a cluster.
protocol Verb: ParsableCommand {
    func run(on console: Console) async throws(CommandFailure)
}

/// Runs the program: takes arguments, returns an exit status.
enum Program {
    /// Parses the arguments as the system passes them, and runs the command. Errors are printed, with --json as JSON.
    static func run(bytes: [[UInt8]], on console: Console) async -> ExitStatus {
        let arguments = bytes.map { String(decoding: $0, as: UTF8.self) }
        let isJSON = wantsJSON(arguments)
        var console = console
        console.arguments = bytes
        console.login = NIOLockedValueBox(nil)
        console.isErrorOutputJSON = isJSON && console.errorWidth() == nil
        do throws(CommandFailure) {
            try checkEncoding(of: bytes)
            try await perform(arguments, on: console)
            return .success
        } catch {
            return report(error, asJSON: isJSON, on: console)
        }
    }

    static func run(_ arguments: [String], on console: Console) async -> ExitStatus {
        await run(bytes: arguments.map { Array($0.utf8) }, on: console)
    }

    /// Rejects an argument that is not valid UTF-8: repaired, it would name another key or change a value. The command
    /// of `lock` or `trigger` is passed on as bytes.
    private static func checkEncoding(of arguments: [[UInt8]]) throws(CommandFailure) {
        let hasCommand = ["lock", "trigger"].contains { arguments.first == Array($0.utf8) }
        let own = arguments.prefix { !hasCommand || $0 != Array("--".utf8) }
        guard let index = own.firstIndex(where: { String(validating: $0, as: UTF8.self) == nil }) else { return }
        let advice =
            hasCommand
            ? "Only the command after -- may have other bytes."
            : "Pass such a key with --key-encoding percent or base64, and such a value with --file or on the standard input."
        throw CommandFailure(.usage, "argument \(index + 1) is not UTF-8. \(advice)")
    }

    /// Looks for --json without the parser, whose own failures are printed as JSON too.
    private static func wantsJSON(_ arguments: [String]) -> Bool {
        arguments.prefix { $0 != "--" }.contains("--json")
    }

    static func report(_ failure: CommandFailure, asJSON: Bool, on console: Console) -> ExitStatus {
        if !failure.message.isEmpty {
            console.complain(asJSON ? FailureReport(failure).json : failure.line)
        }
        return failure.status
    }

    private static func perform(_ arguments: [String], on console: Console) async throws(CommandFailure) {
        try checkVerb(arguments)
        try checkKindOfData(arguments)
        do {
            var command = try Toystore.parseAsRoot(arguments)
            if let verb = command as? any Verb {
                try RepeatedOptions.check(arguments, of: type(of: verb))
                try await verb.run(on: console)
            } else {
                // `help`, and the program without arguments, throw the text to print.
                try command.run()
            }
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            let message = CommandFailure.hidingLogins(of: arguments, in: Toystore.fullMessage(for: error))
            guard Toystore.exitCode(for: error) == .success else {
                throw CommandFailure(.usage, message + dashAdvice(arguments), isWhole: true)
            }
            try console.write(message + "\n")
        }
    }

    /// Rejects unknown commands. The parser would complain about unexpected arguments, or print the general help.
    private static func checkVerb(_ arguments: [String]) throws(CommandFailure) {
        let names = Toystore.configuration.subcommands.map { $0.configuration.commandName ?? "\($0)".lowercased() }
        guard let word = arguments.first == "help" ? arguments.dropFirst().first : arguments.first,
            !word.hasPrefix("-"), word != "help", !names.contains(word)
        else { return }
        throw CommandFailure(
            .usage, "there is no command “\(word)”. \(VerbSuggestion.sentence(for: word, among: names))")
    }

    /// Rejects a table or a database for a command of plain keys. The parser would suggest an unrelated option.
    private static func checkKindOfData(_ arguments: [String]) throws(CommandFailure) {
        guard let verb = arguments.first, ["get", "put", "delete", "increment", "keys", "watch"].contains(verb) else {
            return
        }
        let options = arguments.prefix { $0 != "--" }.map { $0.prefix { $0 != "=" } }
        if options.contains("--table") {
            throw CommandFailure(
                .usage,
                "\(verb) takes no --table. For items, use aws dynamodb at the HTTP port, or toystore export --table NAME -"
            )
        }
        if options.contains("--atomic-db"), verb != "keys" {
            throw CommandFailure(.usage, "\(verb) takes no --atomic-db. Use redis-cli at the atomic port.")
        }
    }

    /// Returns advice if a key or a value was taken for an option; otherwise an empty text.
    private static func dashAdvice(_ arguments: [String]) -> String {
        guard arguments.first != "lock", arguments.first != "trigger" else { return "" }
        let options = arguments.prefix { $0 != "--" }
        let taken = options.indices.first { index in
            let word = options[index]
            return word.hasPrefix("-") && !["-", "-h", "-q"].contains(word) && !word.hasPrefix("--")
                && !(options.first == "increment" && Int64(word) != nil)
                && !(index > 0 && options[index - 1].hasPrefix("--"))
        }
        guard let taken, options.count == arguments.count else { return "" }
        let word = arguments[taken]
        return """

            “\(word)” begins with a dash, and was taken for an option. If it is a key or a value, put -- before it, after all \
            options: toystore \(arguments[0]) … -- \(word)
            """
    }
}

/// A failure as JSON.
private struct FailureReport: Encodable {
    let failure: String
    let exitStatus: Int32

    init(_ failure: CommandFailure) {
        self.failure = failure.text
        exitStatus = failure.status.rawValue
    }
}
