/// Compares production objects with causal histories, and shows the sibling explosion that dotted version vectors
/// prevent.
package enum CausalityExperiment {
    /// Does this many random runs.
    package static func run(runs: Int) -> ExperimentReport {
        var report = ExperimentReport("Causality against causal histories, \(runs) random runs")
        var errors = 0
        for seed in 0..<UInt64(max(runs, 0)) {
            if let failure = CausalRun.failure(seed: seed) {
                errors += 1
                report.require(errors > 10, failure)
            }
        }
        let siblings = CausalRun.siblings(afterInterleaving: 100)
        let explosion = CausalRun.siblingsOfPerServerVectors(afterInterleaving: 100)
        report.table([
            ["", "expected", "ours"],
            ["runs that differ from the oracle", "0", "\(errors)"],
            ["siblings after 100 interleaved writes of two clients", "2", "\(siblings)"],
            ["the same with one vector per server (a model)", "100", "\(explosion)"],
        ])
        report.require(siblings == 2, "\(siblings) siblings, not 2")
        report.require(explosion == 100, "\(explosion) siblings in the model with one vector per server, not 100")
        return report
    }
}
