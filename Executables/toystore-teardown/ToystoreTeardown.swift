import ArgumentParser
import ProcessOutput
import StateMachines
import Teardown

/// The command line of Teardown.
@main struct ToystoreTeardown: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "toystore-teardown",
        abstract: "Runs clusters of real processes under faults, and judges them by what their clients saw.",
        discussion: """
            EXIT STATUS:
              0  no rule was broken
              1  a rule was broken, or a run of a soak has failed
              2  wrong usage
              3  the run could not be made or has not reached its end, or a file cannot be read or written
              4  not all of the output could be written
            """,
        version: Release.version,
        subcommands: [RunCommand.self, SoakCommand.self, CheckCommand.self, ReportCommand.self, ModelCommand.self])

    static func main() async {
        let arguments = ProgramStart.arguments(of: "toystore-teardown")
        do {
            var command = try parseAsRoot(arguments)
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
            ProgramEnd.exit(0, of: "toystore-teardown")
        } catch {
            let code: ExitCode =
                switch error {
                case let code as ExitCode: code
                case _ where exitCode(for: error) == .success: .success
                case _ where exitCode(for: error) == .validationFailure: .wrongUsage
                default: .incomplete
                }
            ProgramEnd.exit(code.rawValue, saying: fullMessage(for: error), of: "toystore-teardown")
        }
    }
}
