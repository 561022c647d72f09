import ArgumentParser
import Foundation
import ProcessOutput
import Teardown

/// Runs one seed.
struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract:
            "Runs one seed. If a rule is broken, prints what happened, and the command that draws the same again.",
        discussion: """
            Starts the nodes, lets clients use them while faults happen, ends the faults, and reads every key from all of its \
            owners. Takes half a minute to a minute more than --minutes. The progress goes to standard error. If a rule is broken, \
            the record and the output of the nodes are kept.
            """)

    @Option(
        parsing: .unconditional, help: "The seed, which determines the clients and the faults. (default: a random one)",
        transform: Values.seed)
    var seed: UInt64?

    @OptionGroup
    var arguments: RunArguments

    @Option(help: "Write all events to this file, for `check` and `report`. Replaces the file.")
    var record: String?

    func run() async throws {
        let options = arguments.options(seed: seed ?? .random(in: 0..<1 << 53))
        let system = arguments.system.system(node: arguments.node, for: options)
        let file = record ?? NSTemporaryDirectory() + "teardown-\(options.seed)-\(UUID().uuidString).record"
        let verdict = try await TeardownRun(of: system, options, record: file).run { line in
            OutputDescriptor.standardError.write(line + "\n")
        }
        print(verdict.report)
        if verdict.violation != nil {
            OutputDescriptor.standardError.write(
                "the output of the nodes is in \(file).logs; for a timeline: toystore-teardown report \(file)\n")
        } else if record == nil {
            unlink(file)
        }
        try verdict.check()
    }
}
