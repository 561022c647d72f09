import ArgumentParser
import ClusterSimulator

/// The number of random runs of an experiment.
struct RunCount: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help:
            "Number of random runs. Fewer are quicker, but may miss the tolerances by chance. (default: enough for the tolerances)"
    )
    var runs: Int?

    func validate() throws {
        guard (1...1_000_000_000).contains(runs ?? 1) else { throw ValidationError("--runs: 1 to 1000000000") }
    }
}

extension ExperimentReport {
    /// Prints the report, and exits with 1 if a result was not reproduced.
    func conclude() throws {
        print(text)
        if !failures.isEmpty {
            throw ExitCode.failure
        }
    }
}

struct ReproduceCausality: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dvv", abstract: "Dotted version vectors compared with causal histories, and sibling explosion.")
    @OptionGroup var count: RunCount

    func run() throws {
        try CausalityExperiment.run(runs: count.runs ?? 1_000_000).conclude()
    }
}

struct ReproducePlacement: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "placement",
        abstract:
            "Balance and data movement of the ring, data loss when members fail, and figure 8 of the Dynamo paper.")
    @OptionGroup var count: RunCount

    func run() throws {
        try PlacementExperiment.run(runs: count.runs ?? 400).conclude()
    }
}

struct ReproduceStaleness: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pbs", abstract: "Staleness of partial quorums with the delays of production systems (PBS).")
    @OptionGroup var count: RunCount

    func run() throws {
        try StalenessExperiment.run(runs: count.runs ?? 400_000).conclude()
    }
}

struct ReproduceHedging: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hedging",
        abstract: "The tail latency of reads that ask the third replica only if the others are slow.")
    @OptionGroup var count: RunCount

    func run() throws {
        try HedgingExperiment.run(runs: count.runs ?? 1_000_000).conclude()
    }
}

struct ReproduceReconciliation: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reconciliation", abstract: "The cells that a Rateless IBLT needs to find the keys that differ.")
    @OptionGroup var count: RunCount

    func run() throws {
        try ReconciliationExperiment.run(runs: count.runs ?? 100_000).conclude()
    }
}
