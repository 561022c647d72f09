import ArgumentParser
import ClusterSimulator

/// Experiments with known results.
struct ReproduceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reproduce",
        abstract: "Repeats an experiment, and prints our figures beside those that were published or expected.",
        discussion: "Exits with 1 if a figure is outside its tolerance.",
        subcommands: [
            ReproduceLifeguard.self, ReproduceSwim.self, ReproduceCausality.self, ReproducePlacement.self,
            ReproduceStaleness.self, ReproduceHedging.self, ReproduceReconciliation.self,
        ])
}
