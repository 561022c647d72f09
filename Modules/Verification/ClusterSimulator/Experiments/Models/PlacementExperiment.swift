import Ring
import StateMachines

/// Measures placement by the production ring: balance, data movement, data loss when members fail, and figure 8 of the
/// Dynamo paper.
package enum PlacementExperiment {
    /// Draws this many rings of each reference model, and a few production rings.
    package static func run(runs: Int, seed: UInt64 = 1) -> ExperimentReport {
        var report = ExperimentReport("Placement, N=3, \(runs) rings of each model, seed \(seed)")
        addBalance(runs, seed, to: &report)
        addSizes(seed, to: &report)
        addWeights(seed, to: &report)
        addLosses(seed, to: &report)
        addStrategies(runs, seed, to: &report)
        return report
    }

    // MARK: - Balance and movement

    private static func addBalance(_ runs: Int, _ seed: UInt64, to report: inout ExperimentReport) {
        var table = [
            [
                "max/mean load; copies moved per necessary one", "balance predicted", "ours", "join predicted", "ours",
                "leave predicted", "ours",
            ]
        ]
        for (each, predicted) in [(16, 1.74), (64, 1.32), (256, 1.18)] {
            let balance = TokenModel.imbalance(runs: max(runs * 16 / each, 1), seed: seed) { generator in
                TokenModel.randomTokens(members: 100, each: each, replicas: 3, zones: 3, &generator)
            }
            // The prediction is that of a single ring, so it may be off by the deviation of one ring.
            let (mean, deviation) = balance
            report.require(
                "\(each) random tokens", mean, near: predicted, within: 0.02 + deviation / mean, digits: 2)
            table.append([
                "\(each) random tokens, 100 members, 3 zones (a model)", "\(predicted)",
                "\(ExperimentReport.text(mean, 2))±\(ExperimentReport.text(deviation, 2))", "–", "–", "–", "–",
            ])
        }
        // The predictions for rendezvous hashing with independent draws and the same bound. The production ring may be
        // better.
        for (partitions, balance, join, leave) in [(4096, 1.055, 1.58, 1.64), (16_384, 1.051, 1.15, 1.19)] {
            let ours: Movement = movement(members: 99, zones: 3, partitions: partitions, seed: seed)
            table.append([
                "production ring, Q=\(partitions), 99 members, 3 zones", "\(balance)",
                ExperimentReport.text(ours.balance, 3), "\(join)", ExperimentReport.text(ours.join, 2), "\(leave)",
                ExperimentReport.text(ours.leave, 2),
            ])
            report.require("balance, Q=\(partitions)", ours.balance, near: balance, within: 0.02, digits: 3)
            report.require(ours.join <= join * 1.02, "join, Q=\(partitions): \(ours.join), more than \(join)")
            report.require(ours.leave <= leave * 1.02, "leave, Q=\(partitions): \(ours.leave), more than \(leave)")
            report.require(
                ours.brokenZones == 0, "Q=\(partitions): \(ours.brokenZones) partitions have owners in too few zones")
        }
        report.table(table)
    }

    // MARK: - Losses

    /// Checks every pair and triple of members, so the only sampling error is that of the identities.
    private static func addLosses(_ seed: UInt64, to report: inout ExperimentReport) {
        var table = [
            [
                "of 100 members, some partition is", "below quorum, 2 down: predicted", "ours",
                "lost with 3: predicted", "ours",
            ]
        ]
        for (partitions, below, lost) in [(1024, 46.0, 0.6), (4096, 92.0, 2.5)] {
            guard let configuration = RingConfiguration(partitions: partitions) else { continue }
            var shares = (pairs: 0.0, triples: 0.0)
            for seed in seed..<seed + rings {
                let ring = HashRing(Membership(members(100, zones: 1, seed: seed)), configuration: configuration)
                var pairs = [Bool](repeating: false, count: 100 * 100)
                var triples = [Bool](repeating: false, count: 100 * 100 * 100)
                for partition in ring.partitions {
                    let owners = ring.replicas(of: partition).prefix(3).map(Int.init).sorted()
                    for (first, second) in [(0, 1), (0, 2), (1, 2)] {
                        pairs[owners[first] * 100 + owners[second]] = true
                    }
                    triples[(owners[0] * 100 + owners[1]) * 100 + owners[2]] = true
                }
                shares.pairs += Double(pairs.count { $0 }) / (100 * 99 / 2) * 100 / Double(rings)
                shares.triples += Double(triples.count { $0 }) / (100 * 99 * 98 / 6) * 100 / Double(rings)
            }
            report.require("below quorum, Q=\(partitions)", shares.pairs, near: below, within: 0.02, digits: 0)
            report.require("lost, Q=\(partitions)", shares.triples, near: lost, within: 0.02, digits: 1)
            table.append([
                "Q=\(partitions)", "\(Int(below)) %", "\(ExperimentReport.text(shares.pairs, 1)) %", "\(lost) %",
                "\(ExperimentReport.text(shares.triples, 2)) %",
            ])
        }
        report.table(table)
    }

    // MARK: - Figure 8

    private struct Strategies {
        /// The total number of tokens, or partitions, of all 30 members.
        let size: Int
        /// The mean load divided by the maximum load, for each of the three strategies.
        let paper: [Double]
        let predicted: [Double]
        /// The next higher number of partitions that a production ring can have.
        let partitions: Int
    }

    private static let figure = [
        Strategies(size: 60, paper: [0.52, 0.53, 0.86], predicted: [0.518, 0.52, 0.846], partitions: 64),
        Strategies(size: 240, paper: [0.69, 0.70, 0.90], predicted: [0.691, 0.687, 0.891], partitions: 256),
        Strategies(size: 960, paper: [0.82, 0.82, 0.94], predicted: [0.832, 0.804, 0.938], partitions: 1024),
        Strategies(size: 3840, paper: [0.91, 0.88, 0.97], predicted: [0.911, 0.866, 0.970], partitions: 4096),
    ]

    /// The number of partitions of strategy 2, which also has random tokens.
    private static let equalPartitions = 1024

    private static func addStrategies(_ runs: Int, _ seed: UInt64, to report: inout ExperimentReport) {
        let members = 30
        var table = [
            [
                "mean/max load, S=30", "paper S1", "predicted", "ours", "paper S2", "predicted", "ours", "paper S3",
                "predicted", "model", "production (Q)",
            ]
        ]
        for row in figure {
            let each = row.size / members
            let imbalances = [
                TokenModel.imbalance(runs: runs, seed: seed) { generator in
                    TokenModel.randomTokens(members: members, each: each, replicas: 3, &generator)
                },
                TokenModel.imbalance(runs: runs, seed: seed) { generator in
                    TokenModel.equalPartitions(
                        members: members, each: each, partitions: equalPartitions, replicas: 3, &generator)
                },
                TokenModel.imbalance(runs: runs, seed: seed) { generator in
                    TokenModel.assignedPartitions(
                        members: members, partitions: row.size, replicas: 3, &generator)
                },
            ]
            var cells = ["\(row.size) tokens or partitions"]
            for (strategy, imbalance) in imbalances.enumerated() {
                let (name, predicted) = ("S\(strategy + 1), \(row.size)", row.predicted[strategy])
                report.require(name, 1 / imbalance.mean, near: predicted, within: 0.02, digits: 3)
                cells += [
                    ExperimentReport.text(row.paper[strategy], 2), ExperimentReport.text(predicted, 3),
                    ExperimentReport.text(1 / imbalance.mean, 3),
                ]
            }
            if let configuration = RingConfiguration(partitions: row.partitions) {
                let worst = (seed..<seed + rings).map { seed in
                    imbalance(
                        of: HashRing(
                            Membership(Self.members(members, zones: 1, seed: seed)), configuration: configuration))
                }
                let production = 1 / (worst.reduce(0, +) / Double(worst.count))
                report.require(
                    production >= row.predicted[2] * 0.98,
                    "production, Q=\(row.partitions): \(ExperimentReport.text(production, 3)), less than with "
                        + "strategy 3"
                )
                cells.append("\(ExperimentReport.text(production, 3)) (\(row.partitions))")
            }
            table.append(cells)
        }
        report.table(table)
    }
}
