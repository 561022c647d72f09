import Gossip
import ProcessOutput

/// SWIM's claims next to our measurements, and which of these are outside the tolerance.
package struct SwimReport: Sendable {
    /// The sizes of the groups that are measured.
    package static let sizes = [10, 100, 1000]
    /// The maximum relative error of the mean time to the first probe, in addition to twice its standard error.
    static let detectionTolerance = 0.02
    /// The maximum relative difference of the load from two datagrams per period.
    static let loadTolerance = 0.1

    /// The results as tables.
    package let table: String
    /// The results that are outside the tolerance, one sentence each.
    package let deviations: [String]

    /// Runs the experiment, and reports the results.
    package init(_ experiment: SwimExperiment, sizes: [Int] = Self.sizes, samples: Int = 20_000, crashes: Int = 3) {
        var deviations: [String] = []
        var detection = Table(figures: [
            ["members", "first probe, periods", "± 2 σ", "expected", "longest gap, rounds"]
        ])
        for size in sizes {
            let found = experiment.detection(members: size, samples: samples)
            let gap = found.longestGap.map { $0 / Double(size - 1) }
            let expected = Self.expectedDetection(size)
            detection.add([
                "\(size)", "\(found.mean.rounded(to: 3))", "\((2 * found.standardError).rounded(to: 3))",
                "\(expected.rounded(to: 3))", gap.map { "\($0.rounded(to: 2))" } ?? "-",
            ])
            if abs(found.mean - expected) > Self.detectionTolerance * expected + 2 * found.standardError {
                deviations.append("\(size) members: the first probe comes after \(found.mean.rounded(to: 3)) periods")
            }
            if let gap, gap > 2 {
                deviations.append("\(size) members: one was not probed for \(gap.rounded(to: 2)) rounds")
            }
        }
        var load = Table(figures: [
            [
                "members", "plain: datagrams/s", "bytes/s", "Lifeguard: datagrams/s", "bytes/s",
                "after a crash: datagrams/s", "bytes/s",
            ]
        ])
        var crash = Table(figures: [
            [
                "members", "plain: suspected, s", "first verdict", "last verdict", "Lifeguard: suspected, s",
                "first verdict", "last verdict",
            ]
        ])
        for size in sizes {
            let loads = [
                experiment.load(members: size, .swim), experiment.load(members: size, GossipConfiguration()),
                experiment.load(members: size, GossipConfiguration(), isOneDead: true),
            ]
            load.add(["\(size)"] + loads.flatMap { ["\($0.datagrams.rounded(to: 2))", "\(Int($0.bytes))"] })
            for (name, datagrams) in [("plain", loads[0].datagrams), ("Lifeguard", loads[1].datagrams)]
            where abs(datagrams - 2) > 2 * Self.loadTolerance {
                deviations.append("\(size) members, \(name): \(datagrams.rounded(to: 2)) datagrams per period")
            }
            let found = [GossipConfiguration.swim, GossipConfiguration()].map {
                experiment.crashes(members: size, $0, crashes: min(crashes, size / 2))
            }
            crash.add(
                ["\(size)"]
                    + found.flatMap { [$0.suspicion, $0.firstVerdict, $0.lastVerdict] }.map { "\($0.rounded(to: 2))" })
            for found in found where !found.lastVerdict.isFinite {
                deviations.append("\(size) members: a crash was not noticed within a minute")
            }
        }
        table = """
            The first probe of a failed member (paper: e / (e − 1) = 1.58 periods), and the longest gap (paper: 2 \
            rounds)
            \(detection.text())
            What a member sends (paper: 2 messages per period, whatever the size)
            \(load.text())
            A crash, with periods of one second
            \(crash.lines.joined(separator: "\n"))
            """
        self.deviations = deviations
    }

    /// Returns the expected number of periods until the first probe, if each of the n − 1 others probes in the order of
    /// its own shuffled list. The probability that none of them probes the member within k periods is (1 − k / (n −
    /// 1))ⁿ⁻¹, and the sum of these tends to e / (e − 1).
    static func expectedDetection(_ members: Int) -> Double {
        let others = members - 1
        return (0..<others).reduce(0) { sum, k in
            sum + (0..<others).reduce(1.0) { product, _ in product * (1 - Double(k) / Double(others)) }
        }
    }
}
