import ArgumentParser
import ClusterSimulator
import Histories

/// Runs the scripts and drills, which would take twenty times as long in a unit test.
struct ScriptsCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "scripts",
        abstract: "Runs the orders of events that random runs rarely meet, each with a few seeds: all must pass.")

    @Argument(help: "Run only these scripts. (default: all)")
    var names: [String] = []

    @Option(parsing: .unconditional, help: "Run them only with this seed.", transform: Values.seed)
    var seed: UInt64?

    @Option(parsing: .unconditional, help: "Number of concurrent runs, one thread each.")
    var jobs: Int = 1

    func validate() throws {
        guard (1...256).contains(jobs) else { throw ValidationError("--jobs: 1 to 256") }
        if let name = names.first(where: { Script(rawValue: $0) == nil }) {
            let known = Script.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("there is no script «\(name)»; there are \(known)")
        }
    }

    func run() async throws {
        let scripts = Script.allCases.filter { names.isEmpty || names.contains($0.rawValue) }
        let runs = scripts.flatMap { script in (seed.map { [$0] } ?? script.usualSeeds).map { (script, $0) } }
        let failures = await withTaskGroup(of: [String].self) { group in
            for job in 0..<jobs {
                group.addTask {
                    stride(from: job, to: runs.count, by: jobs).compactMap { Self.play(runs[$0].0, seed: runs[$0].1) }
                }
            }
            return await group.reduce(into: []) { $0 += $1 }
        }
        for failure in failures { print(failure) }
        print("\(runs.count - failures.count) of \(runs.count) runs of scripts passed")
        guard failures.isEmpty else { throw ExitCode.failure }
    }

    /// Runs a script, and returns a report if it breaks a rule.
    private static func play(_ script: Script, seed: UInt64) -> String? {
        guard let violation = script.run(seed: seed) else { return nil }
        let verdict = "toystore-sim scripts \(script) --seed \(seed) violates \(violation.invariant): \(violation.what)"
        return (violation.story + [verdict]).joined(separator: "\n")
    }
}
