import ArgumentParser
import ClusterSimulator
import PlantedBugs

#if canImport(Glibc)
import Glibc
#endif

/// Plants known bugs, and checks whether the simulator finds them.
struct PlantedCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "planted",
        abstract: "Plants known bugs, and reports how many seeds find each of them, and by which invariant.",
        discussion: """
            Requires a build that can plant them:
              \(build)
            """)

    private static let build =
        "swift build -c release --traits PlantedBugs --scratch-path .build/bugs --product toystore-sim"

    @Option(help: "Plant only this bug. (default: all)")
    var bug: String?

    @Option(parsing: .unconditional, help: "Maximum number of seeds for each bug.")
    var seeds = 200

    @Option(parsing: .unconditional, help: "The first seed.", transform: Values.seed)
    var firstSeed: UInt64 = 1

    @Option(parsing: .unconditional, help: "How many seeds have to find a bug before the next one is tried.")
    var times = 8

    @Option(parsing: .unconditional, help: "Number of concurrent runs, one thread each.")
    var jobs = 1

    @Flag(help: "Inject only the faults that the seeds choose, not those that provoke a bug.")
    var plain = false

    @Flag(help: "Inject only the faults that provoke a bug, if any are known.")
    var own = false

    @Flag(help: "Leave out the bugs that take dozens of runs to find.")
    var skipRare = false

    @Flag(help: "Print the names of the bugs, and plant none.")
    var list = false

    @Option(
        help: "Inject only these classes of faults, instead of those that provoke a bug: names as in kill,pause.",
        transform: Values.faults)
    var faults: [FaultKind]?

    @Option(parsing: .unconditional, help: "Simulated seconds of load and faults, with --faults.")
    var seconds = 60

    @Option(help: "For each bug, write one seed that finds it to this file; the lines of other bugs are kept.")
    var record: String?

    @Option(
        help:
            "Run the seeds of this file with and without their bug; exit with 1 if one misses its bug, or fails without it."
    )
    var check: String?

    func validate() throws {
        if let bug, PlantedBug.named(bug) == nil {
            let names = PlantedBug.all.map(\.name).joined(separator: ", ")
            throw ValidationError("--bug: there is no bug «\(bug)»; there are \(names)")
        }
        guard PlantedBug.isPossible else {
            throw ValidationError("this build cannot plant bugs. Make one that can with:\n  \(Self.build)")
        }
        guard seeds > 0, times > 0 else { throw ValidationError("--seeds, --times: at least 1") }
        guard (1...1_000_000).contains(seconds) else { throw ValidationError("--seconds: 1 to 1000000") }
        guard (1...256).contains(jobs) else { throw ValidationError("--jobs: 1 to 256") }
    }

    func run() async throws {
        let bugs =
            bug.flatMap(PlantedBug.named).map { [$0] }
            ?? PlantedBug.all.filter { !skipRare || !$0.isRare }
        if list { return print(bugs.map(\.name).joined(separator: "\n")) }
        if let check {
            let verdicts = PlantedCheck(try readSeeds(NamedFile(path: check, argument: "--check"))).verdicts(of: bugs)
            for verdict in verdicts {
                print(verdict)
            }
            guard verdicts.allSatisfy(\.isFound) else { throw ExitCode.failure }
            return
        }
        let record = record.map { NamedFile(path: $0, argument: "--record") }
        try record?.checkThatItCanBeWritten()
        var recorded = try record.map { access($0.path, F_OK) == 0 ? try readSeeds($0) : [] } ?? []
        print(PlantedResult.head)
        var survivors: [String] = []
        for bug in bugs {
            if let script = bug.script, faults == nil, !plain, record == nil {
                let (row, isFound) = script.search(
                    for: bug, seeds: firstSeed..<firstSeed + min(UInt64(seeds), .max - firstSeed))
                print(row)
                if !isFound { survivors.append(bug.name) }
                continue
            }
            var results: [PlantedResult] = []
            for circumstances in circumstances(of: bug) {
                results.append(await result(of: bug, circumstances))
            }
            var seed: PlantedSeed?
            for result in results.reversed() where seed == nil { seed = result.seed() }
            if let seed {
                recorded = recorded.filter { $0.bug != bug } + [seed]
            } else {
                survivors.append(bug.name)
                for outcome in results.flatMap(\.found) {
                    print("fails WITHOUT the bug too: \(outcome.options.command)")
                }
            }
        }
        try record?.write(PlantedSeed.text(of: recorded))
        guard survivors.isEmpty else {
            print("\(survivors.count) of \(bugs.count) bugs were not found: \(survivors.joined(separator: ", "))")
            throw ExitCode.failure
        }
    }

    /// Returns the circumstances in which to try a bug; `nil` stands for those that the seeds choose.
    private func circumstances(of bug: PlantedBug) -> [PlantedBug.Circumstances?] {
        if let faults {
            let isAtomic = bug.circumstances?.isAtomic ?? false
            let hasGroups: Bool = bug.circumstances?.hasGroups ?? false
            return [
                PlantedBug.Circumstances(faults: faults, seconds: seconds, isAtomic: isAtomic, hasGroups: hasGroups)
            ]
        }
        guard let circumstances = bug.circumstances else { return [nil] }
        // The runs that seeds draw have no atomic operations.
        if circumstances.isAtomic { return [circumstances] }
        return (own ? [] : [nil]) + (plain ? [] : [circumstances])
    }

    /// Plants a bug, tries seeds with it on one thread for each job, and prints the result.
    private func result(of bug: PlantedBug, _ circumstances: PlantedBug.Circumstances?) async -> PlantedResult {
        PlantedBug.plant(bug)
        let trial = PlantedTrial(bug, circumstances, firstSeed: firstSeed, seedLimit: seeds, wanted: times)
        await withTaskGroup { group in
            for _ in 0..<jobs {
                group.addTask { trial.work() }
            }
        }
        PlantedBug.plant(nil)
        print(trial.result.row)
        fflush(nil)
        return trial.result
    }

    private func readSeeds(_ file: NamedFile) throws -> [PlantedSeed] {
        let text = try file.lines().joined()
        do {
            return try PlantedSeed.read(text)
        } catch {
            throw ValidationError("\(file.path): malformed line: \(error.text)")
        }
    }
}
