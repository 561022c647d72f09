import ArgumentParser
import ClusterSimulator

#if canImport(Glibc)
import Glibc
#endif

/// Runs one seed.
struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract:
            "Runs one seed. If it violates an invariant, prints the story and the command that replays it.",
        discussion: "Exits with 1 if an invariant was violated.")

    @Option(
        parsing: .unconditional, help: "The seed, which determines everything that happens.", transform: Values.seed)
    var seed: UInt64

    @OptionGroup
    var world: WorldArguments

    @Option(help: "Write every event to this file, one line each.")
    var trace: String?

    @Flag(help: "Show how often each coverage mark was hit.")
    var marks = false

    func run() throws {
        var options = world.options(seed: seed)
        let file = try trace.map { try NamedFile(path: $0, argument: "--trace").opened() }
        // Only the thread of the run writes to it.
        nonisolated(unsafe) let output = file
        if output != nil {
            options.tracer = { line in
                fputs(line + "\n", output)
            }
        }
        let clock = ContinuousClock()
        let began = clock.now
        let outcome = Simulation(options).run()
        let elapsed = began.duration(to: clock.now) / .seconds(1)
        var isTraceWhole = true
        if let output {
            isTraceWhole = ferror(output) == 0
            isTraceWhole = fclose(output) == 0 && isTraceWhole
        }
        print(outcome.report)
        print(
            "\(Int(outcome.seconds / elapsed)) simulated seconds and \(Int(Double(outcome.events) / elapsed)) events per real second, "
                + "including the time of any drills"
        )
        if marks {
            print(outcome.marks)
        }
        if let trace, !isTraceWhole {
            print("the trace in \(trace) is incomplete: a write failed (is the disk full?)")
        }
        if outcome.violation != nil || !isTraceWhole {
            throw ExitCode.failure
        }
    }
}
