import ProcessOutput

/// The paper's results next to ours, and which of ours are outside the tolerance.
package struct LifeguardReport: Sendable {
    /// The maximum number of false verdicts with Lifeguard, as a share of those with SWIM.
    static let falseVerdictLimit = 0.03
    /// The same for false verdicts at healthy members.
    static let atHealthyLimit = 0.05
    /// The number of runs for each row in the paper.
    static let publishedRuns = 6480
    /// The maximum difference between our medians and the paper's, in seconds.
    static let medianTolerance = 0.3

    /// The tallies of the variants, in the order of `LifeguardVariant.allCases`.
    package let tallies: [LifeguardExperiment.Tally]

    /// Creates a report from one tally for each variant.
    package init(_ tallies: [LifeguardExperiment.Tally]) {
        precondition(tallies.count == LifeguardVariant.allCases.count, "\(tallies.count) tallies")
        self.tallies = tallies
    }

    private func tally(_ variant: LifeguardVariant) -> LifeguardExperiment.Tally {
        zip(LifeguardVariant.allCases, tallies).first { $0.0 == variant }?.1 ?? LifeguardExperiment.Tally()
    }

    /// The results that are outside the tolerance, one sentence each.
    package var deviations: [String] {
        var deviations: [String] = []
        let swim = tally(.swim)
        let lifeguard = tally(.lifeguard)
        if Self.share(lifeguard.falseVerdicts, of: swim.falseVerdicts) > Self.falseVerdictLimit {
            deviations.append("Lifeguard's false verdicts are above 3 % of SWIM's")
        }
        if Self.share(lifeguard.falseVerdictsAtHealthy, of: swim.falseVerdictsAtHealthy) > Self.atHealthyLimit {
            deviations.append("Lifeguard's false verdicts at healthy members are above 5 % of SWIM's")
        }
        let order: [LifeguardVariant] = [.swim, .buddy, .localHealthProbe, .localHealthSuspicion, .lifeguard]
        for (more, fewer) in zip(order, order.dropFirst())
        where Self.isMore(tally(fewer).falseVerdicts, than: tally(more).falseVerdicts) {
            deviations.append("\(fewer.rawValue) has more false verdicts than \(more.rawValue)")
        }
        if swim.falseVerdicts == 0 {
            deviations.append("SWIM has no false verdicts to compare with")
        }
        for variant in LifeguardVariant.allCases {
            let tally = tally(variant)
            for (name, ours, theirs) in [
                ("first detection", tally.detections.quantile(0.5), variant.published.detection),
                ("full dissemination", tally.disseminations.quantile(0.5), variant.published.dissemination),
            ] where !(abs(ours - theirs) <= Self.medianTolerance) {
                deviations.append("\(variant.rawValue): the median of the \(name) is \(ours.rounded(to: 2)) s")
            }
        }
        return deviations
    }

    /// The results as a table.
    package var table: String {
        let swim = tally(.swim)
        var table = Table(figures: [
            [
                "", "FP", "per run", "paper", "% of SWIM", "paper %", "FP at healthy", "% of SWIM", "paper %",
                "detection med/99/99.9 s",
                "paper med", "dissemination med/99/99.9 s", "paper med",
            ]
        ])
        let base = LifeguardVariant.swim.published
        for (variant, tally) in zip(LifeguardVariant.allCases, tallies) {
            let published = variant.published
            table.add([
                variant.rawValue, "\(tally.falseVerdicts)",
                Self.perRun(tally.falseVerdicts, tally.runs), Self.perRun(published.falseVerdicts, Self.publishedRuns),
                Self.percent(Self.share(tally.falseVerdicts, of: swim.falseVerdicts)),
                Self.percent(Self.share(published.falseVerdicts, of: base.falseVerdicts)),
                "\(tally.falseVerdictsAtHealthy)",
                Self.percent(Self.share(tally.falseVerdictsAtHealthy, of: swim.falseVerdictsAtHealthy)),
                Self.percent(Self.share(published.atHealthy, of: base.atHealthy)),
                Self.quantiles(tally.detections), "\(published.detection)",
                Self.quantiles(tally.disseminations), "\(published.dissemination)",
            ])
        }
        return
            "\(swim.runs) runs with repeated blocks and \(swim.detectionRuns) for detection times in each "
            + "row\n\(table.lines.joined(separator: "\n"))"
    }

    /// Whether one count exceeds another by more than chance: by three standard deviations of the difference.
    private static func isMore(_ count: Int, than other: Int) -> Bool {
        Double(count - other) > 3 * Double(count + other).squareRoot()
    }

    private static func share(_ part: Int, of whole: Int) -> Double {
        whole == 0 ? (part == 0 ? 0 : .infinity) : Double(part) / Double(whole)
    }

    private static func perRun(_ count: Int, _ runs: Int) -> String {
        runs == 0 ? "-" : "\((Double(count) / Double(runs)).rounded(to: 1))"
    }

    private static func percent(_ share: Double) -> String { "\((share * 100).rounded(to: 1))" }

    private static func quantiles(_ values: [Double]) -> String {
        [0.5, 0.99, 0.999].map { "\(values.quantile($0).rounded(to: 2))" }.joined(separator: " / ")
    }
}
