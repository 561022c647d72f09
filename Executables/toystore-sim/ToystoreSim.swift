import ArgumentParser
import ProcessOutput
import StateMachines

/// The command line of the simulator.
@main struct ToystoreSim: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "toystore-sim",
        abstract: "Runs whole clusters of production nodes in simulated time, with faults of every kind.",
        discussion: """
            Commands exit with 0 if everything passed, with 1 if an invariant was violated or a tolerance was missed, with 64 \
            for wrong usage, and with 4 if everything passed but not all of the output could be written.
            """,
        version: Release.version,
        subcommands: [
            RunCommand.self, SoakCommand.self, KeptCommand.self, ShrinkCommand.self, ExploreCommand.self,
            ExploreRegistersCommand.self, ReproduceCommand.self, PlantedCommand.self, ScriptsCommand.self,
            GrowCommand.self,
        ])

    static func main() async {
        let arguments = ProgramStart.arguments(of: "toystore-sim")
        do {
            var command = try parseAsRoot(arguments)
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
            ProgramEnd.exit(0, of: "toystore-sim")
        } catch {
            ProgramEnd.exit(exitCode(for: error).rawValue, saying: fullMessage(for: error), of: "toystore-sim")
        }
    }
}
