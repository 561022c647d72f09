import Histories
import PlantedBugs
import Synchronization

/// Runs one seed after another with a planted bug, until enough runs have found it or all seeds were tried. Several
/// threads can share a trial.
package final class PlantedTrial: Sendable {
    private struct State {
        var next: UInt64
        var runs = 0
        var found: [RunOutcome] = []
        var seconds = 0.0
    }

    /// The bug. The caller of ``work()`` must have planted it.
    package let bug: PlantedBug
    /// The circumstances that provoke the bug; `nil` if the seeds draw their faults.
    package let circumstances: PlantedBug.Circumstances?
    private let firstSeed: UInt64
    private let seedLimit: Int
    private let wanted: Int
    private let state: Mutex<State>

    /// Creates a trial of at most `seedLimit` seeds, which ends when `wanted` runs have found the bug.
    package init(
        _ bug: PlantedBug, _ circumstances: PlantedBug.Circumstances?, firstSeed: UInt64, seedLimit: Int, wanted: Int
    ) {
        self.bug = bug
        self.circumstances = circumstances
        self.firstSeed = firstSeed
        self.seedLimit = seedLimit
        self.wanted = wanted
        state = Mutex(State(next: firstSeed))
    }

    /// Runs seeds until the trial ends. Call it once for each thread.
    package func work() {
        while let seed = nextSeed() {
            let outcome = Simulation(PlantedBug.options(seed: seed, circumstances)).run()
            state.withLock { state in
                state.runs += 1
                state.seconds += outcome.seconds
                if outcome.violation != nil {
                    state.found.append(outcome)
                }
            }
        }
    }

    private func nextSeed() -> UInt64? {
        state.withLock { state in
            guard state.next - firstSeed < UInt64(seedLimit), state.found.count < wanted else { return nil }
            defer { state.next += 1 }
            return state.next
        }
    }

    /// The result so far.
    package var result: PlantedResult {
        state.withLock { state in
            let found = state.found.sorted { $0.options.seed < $1.options.seed }
            return PlantedResult(bug: bug, hasDrawnFaults: circumstances == nil, runs: state.runs, found: found)
        }
    }
}

/// How many seeds found a planted bug, and which rules they broke.
package struct PlantedResult: Sendable {
    package let bug: PlantedBug
    /// Whether the seeds drew their faults.
    package let hasDrawnFaults: Bool
    package let runs: Int
    /// The runs that found the bug, in the order of their seeds.
    package let found: [RunOutcome]

    /// The rules that were broken and how often, the most frequent first.
    package var invariants: [(invariant: Invariant, count: Int)] {
        Invariant.all.map { invariant in
            (invariant, found.count { $0.violation?.invariant == invariant })
        }.filter { $0.1 > 0 }.sorted { $0.1 > $1.1 }
    }

    /// The mean number of seeds that it takes to find the bug; `nil` if none found it.
    package var seedsEach: Double? {
        found.isEmpty ? nil : Double(runs) / Double(found.count)
    }

    /// A row of the table.
    package var row: String {
        let rules = invariants.map { "\($0.invariant) \($0.count)" }.joined(separator: ", ")
        let mean = seedsEach.map { "\(Double(Int($0 * 10 + 0.5)) / 10)" } ?? "–"
        return
            "| \(bug.name) | \(hasDrawnFaults ? "drawn" : "its own") | \(rules.isEmpty ? "–" : rules) | "
            + "\(found.count) of \(runs) | \(mean) |"
    }

    /// The header of the table.
    package static let head = """
        | bug | faults | found by | in | seeds each |
        |---|---|---|---|---|
        """

    /// Returns the first run that found the bug and passes without it. Must be called while no bug is planted.
    package func seed() -> PlantedSeed? {
        let outcome = found.first { Simulation($0.options).run().violation == nil }
        return outcome.flatMap { outcome in
            outcome.violation.map { PlantedSeed(bug: bug, invariant: $0.invariant, options: outcome.options) }
        }
    }
}

extension Script {
    /// Runs the script with a bug until a seed breaks a rule. Returns a row for the table of ``PlantedResult``, and
    /// whether that seed passes without the bug. No other simulation may run at the same time.
    package func search(for bug: PlantedBug, seeds: Range<UInt64>) -> (row: String, isFound: Bool) {
        PlantedBug.plant(bug)
        var found: (seed: UInt64, rule: Invariant)?
        for seed in seeds where found == nil { found = run(seed: seed).map { (seed, $0.invariant) } }
        PlantedBug.plant(nil)
        let start = "| \(bug.name) | the script \(rawValue) | "
        guard let found else { return (start + "– | 0 of \(seeds.count) | – |", false) }
        let runs = found.seed - seeds.lowerBound + 1
        return (start + "\(found.rule) 1 | 1 of \(runs) | \(runs).0 |", run(seed: found.seed) == nil)
    }
}
