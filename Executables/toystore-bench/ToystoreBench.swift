import ArgumentParser
import ClusterLoadGenerator
import NodeRuntime
import ProcessOutput

/// Measures a cluster, or the ring alone.
@main
struct ToystoreBench: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "toystore-bench",
        abstract: "Measure a Toystore cluster, or the ring alone.",
        discussion: """
            EXAMPLES:
              Three nodes in this process, closed loop, puts and gets:
                toystore-bench
              YCSB's workload B, with each request sent to its key's first owner:
                toystore-bench --workload b --route
              A running cluster, with 20,000 new requests each second:
                toystore-bench --target 127.0.0.1:7400 --target 127.0.0.2:7400 --rate 20000
              The cost of a lookup in the ring:
                toystore-bench ring

            EXIT STATUS:
              0  done, even if some requests failed: the table shows how many
              2  wrong usage
              3  most requests of a kind failed, a node no longer answered at the end, a read got what \
            it should not have, or --remove-keys has left keys
              4  not all of the output could be written
            """,
        version: NodeServer.version, subcommands: [LoadCommand.self, RingCommand.self],
        defaultSubcommand: LoadCommand.self)

    /// Runs the command. Exits with 2 for wrong usage and with 3 if the cluster does not serve, like `toystore`.
    static func main() async {
        let arguments = ProgramStart.arguments(of: "toystore-bench")
        do {
            var command = try parseAsRoot(arguments)
            #if DEBUG
            if command is LoadCommand || command is RingCommand {
                OutputDescriptor.standardError.write(
                    "toystore-bench: this is a debug build, whose figures mean little; measure with swift run -c release toystore-bench\n"
                )
            }
            #endif
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
            ProgramEnd.exit(0, of: "toystore-bench")
        } catch {
            let code: Int32 =
                switch error {
                case is LoadFailure, is StartFailure, is LoadReport.Flaw: 3
                case is HistogramFile.Failure: ProgramEnd.unwrittenCode
                case _ where exitCode(for: error) == .validationFailure: 2
                default: exitCode(for: error).rawValue
                }
            ProgramEnd.exit(code, saying: fullMessage(for: error), of: "toystore-bench")
        }
    }
}
