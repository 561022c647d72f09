import Histories
import Testing

@testable import ClusterSimulator

/// Complete runs.
@Suite struct RunTests {
    private static func run(_ seed: UInt64, seconds: Int = 10, faults: [FaultKind] = FaultKind.allCases) -> RunOutcome {
        var options = RunOptions(seed: seed)
        options.seconds = seconds
        options.faults = faults
        return Simulation(options).run()
    }

    /// Runs of two seeds with all faults.
    private static let outcomes = [run(1), run(2)]

    /// `.ci/run` runs many more seeds in a release build.
    @Test func `every rule holds in spite of all faults`() {
        for outcome in Self.outcomes {
            #expect(outcome.violation == nil, "\(outcome.report)")
            #expect(outcome.operations > 0)
        }
    }

    /// The order of sets and dictionaries differs between processes. It must not influence any effect.
    @Test func `a seed gives the same run in every process, and another seed gives another`() async throws {
        #expect(Self.outcomes[0].traceHash != Self.outcomes[1].traceHash)
        let here = "trace \(Self.outcomes[0].traceHash)"
        let child = await #expect(processExitsWith: .success, observing: [\.standardOutputContent]) {
            print("trace \(RunTests.run(1).traceHash)")
        }
        let output = String(decoding: child?.standardOutputContent ?? [], as: UTF8.self)
        #expect(output.contains(here), "this process has \(here), the other one \(output)")
    }

    @Test func `atomic operations are sent only if the options ask for them, and are counted`() {
        var options = RunOptions(seed: 2)
        (options.seconds, options.faults, options.isAtomic) = (5, [], true)
        let outcome = Simulation(options).run()
        #expect(outcome.violation == nil, "\(outcome.report)")
        #expect(outcome.marks.description.contains("  atomicDone: ") && options.arguments.contains("--atomic true"))
        #expect(!Self.outcomes[0].marks.description.contains("atomic"))
    }

    @Test func `nothing fails if there are no faults`() {
        let outcome = Self.run(1, faults: [])
        #expect(outcome.violation == nil, "\(outcome.report)")
        for mark in [Mark.unavailable, .timeout, .unknownOutcome, .brokenConnection, .kill, .powerCut, .failedCommit] {
            #expect(outcome.marks[mark] == 0, "\(mark)")
        }
        #expect(!outcome.report.contains("not checked"))
        let drills = ["races", "a cut", "security", "sites", "empty volumes", "a returning member"]
        #expect(outcome.furtherChecks.suffix(7) == ["reaping"] + drills.map { "the drill for \($0)" })
    }

    @Test func `a report says why some rules were not checked`() {
        var options = RunOptions(seed: 1)
        (options.seconds, options.faults, options.areFaultsFixed) = (2, [.join], true)
        let report = Simulation(options).run().report
        #expect(report.contains(/\ndrawn: partitions (16|32|64), .*, W (one|quorum|all)\n/))
        #expect(report.contains("\nfurther checks: ") && !report.contains("drill"))
        #expect(
            report.hasPrefix("pass")
                && report.hasSuffix("\nnot checked to the end, because of faults that move partitions: ownersAreTold"))
    }

    @Test func `a report names the drill that has failed`() {
        var outcome = RunOutcome(
            options: RunOptions(seed: 1), faults: FaultOptions(), violation: Violation(.goodput, "slow"), seconds: 0,
            events: 0, traceHash: 0, operations: 0, parts: [], marks: Marks())
        #expect(!outcome.report.contains("drill"))
        outcome.failedDrill = "load"
        #expect(outcome.report.contains("\nin the drill for load, "))
    }
}
