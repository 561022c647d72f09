import Gossip
import StateMachines
import Testing

@testable import ClusterSimulator

@Suite struct GossipExperimentTests {
    /// Blocks two of 32 members again and again for a minute, with a millisecond in between. Returns how often one that
    /// was never blocked has been reported as unreachable.
    private static func falseVerdicts(
        _ variant: LifeguardVariant, blocks: Duration, readingTime: Duration = .zero
    ) -> Int {
        var world = GossipWorld(32, configuration: variant.configuration, seed: 7)
        world.readingTime = readingTime.nanoseconds
        let end = Duration.seconds(60).nanoseconds
        while world.now < end {
            for index in 0..<2 { world.block(index) }
            world.run(for: blocks)
            for index in 0..<2 { world.release(index) }
            world.run(for: .milliseconds(1))
        }
        return world.verdicts.count { $0.subject >= 2 }
    }

    @Test func `blocked members report healthy ones as unreachable, unless Lifeguard is on`() {
        #expect(Self.falseVerdicts(.swim, blocks: .seconds(12)) > 5)
        #expect(Self.falseVerdicts(.lifeguard, blocks: .seconds(12)) == 0)
    }

    @Test func `members that read slowly miss refutations, even if the blocks are short`() {
        #expect(Self.falseVerdicts(.swim, blocks: .seconds(1)) == 0)
        #expect(Self.falseVerdicts(.swim, blocks: .seconds(1), readingTime: .microseconds(200)) > 5)
    }

    @Test func `a run counts the false verdicts`() {
        let cell = LifeguardExperiment.Cell(concurrency: 2, duration: 32_768, interval: 64, repetition: 0)
        let tally = LifeguardExperiment(isFull: false, seed: 7).run(cell, .swim)
        #expect(tally.falseVerdicts > 0 && tally.falseVerdictsAtHealthy <= tally.falseVerdicts)
    }

    @Test func `a seed gives the same results each time`() {
        let cell = LifeguardExperiment.Cell(concurrency: 2, duration: 16_384, interval: nil, repetition: 3)
        let tallies = (0..<2).map { _ in LifeguardExperiment(isFull: false, seed: 11).run(cell, .buddy) }
        #expect(tallies[0] == tallies[1] && !tallies[0].detections.isEmpty)
    }

    @Test func `the first member and all members detect a failure as early as in the paper`() {
        let cell = LifeguardExperiment.Cell(concurrency: 3, duration: 32_768, interval: nil, repetition: 0)
        let tally = LifeguardExperiment(isFull: false, seed: 3).run(cell, .lifeguard)
        #expect(tally.detections.count == 3 && tally.disseminations.count == 3)
        #expect(zip(tally.detections, tally.disseminations).allSatisfy { $0 <= $1 })
        #expect(tally.detections.allSatisfy { (10.5...20).contains($0) })
    }

    @Test func `the sample has at least 200 runs, and the grid has 6,480`() {
        let sample = LifeguardExperiment(isFull: false).cells.filter { $0.interval != nil }
        #expect(sample.count >= 200)
        for concurrency in LifeguardExperiment.concurrencies {
            for duration in LifeguardExperiment.durations {
                #expect(sample.contains { $0.concurrency == concurrency && $0.duration == duration })
            }
        }
        #expect(LifeguardExperiment(isFull: true).cells.count { $0.interval != nil } == 6480)
        // Every run is done once under each variant, in any order.
        let experiment = LifeguardExperiment(isFull: false)
        for row in LifeguardVariant.allCases.indices {
            #expect(experiment.runs.count { $0.row == row } == experiment.cells.count)
        }
    }

    @Test func `a report without runs is outside the tolerance`() {
        let nothing = LifeguardReport(LifeguardVariant.allCases.map { _ in LifeguardExperiment.Tally() })
        #expect(nothing.deviations.contains { $0.contains("median") })
        #expect(nothing.deviations.contains { $0.contains("no false verdicts") })
    }

    @Test func `the report limits Lifeguard's false verdicts to a share of SWIM's`() {
        func deviations(_ falseVerdicts: [Int], _ atHealthy: [Int]) -> [String] {
            var tallies = LifeguardVariant.allCases.map { _ in LifeguardExperiment.Tally() }
            for row in tallies.indices {
                tallies[row].falseVerdicts = falseVerdicts[row]
                tallies[row].falseVerdictsAtHealthy = atHealthy[row]
                tallies[row].detections = [12.4]
                tallies[row].disseminations = [12.9]
            }
            return LifeguardReport(tallies).deviations
        }
        #expect(deviations([1000, 700, 40, 900, 20], [100, 30, 9, 40, 4]) == [])
        #expect(deviations([1000, 700, 40, 900, 31], [100, 30, 9, 40, 4]).count == 1)
        #expect(deviations([1000, 700, 40, 900, 20], [100, 30, 9, 40, 6]).count == 1)
        #expect(deviations([1000, 700, 40, 1200, 20], [100, 30, 9, 40, 4]).count == 1)
    }

    @Test func `SWIM's claims hold in groups of 10 and 30 members`() {
        let report = SwimReport(SwimExperiment(seed: 5), sizes: [10, 30], samples: 500, crashes: 1)
        #expect(report.deviations == [])
        #expect(abs(SwimReport.expectedDetection(2000) - 1.582) < 0.001)
    }

    @Test func `quantiles are elements of the list`() {
        #expect([3.0, 1, 2].quantile(0.5) == 2)
        #expect([3.0, 1, 2].quantile(0.999) == 3)
        #expect([Double]().quantile(0.5).isNaN)
    }
}
