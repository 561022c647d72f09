import Histories
import PlantedBugs

/// Checks that the recorded seeds still find their bugs, and pass without them.
package struct PlantedCheck {
    /// The result for one bug.
    package enum Verdict: Equatable, CustomStringConvertible {
        /// The seed breaks the recorded rule, and passes without the bug.
        case found(PlantedBug, Invariant)
        /// The file has no seed for the bug.
        case noSeed(PlantedBug)
        /// The seed breaks another rule, or none.
        case notFound(PlantedBug, by: Invariant, but: Invariant?)
        /// The seed breaks a rule even without the bug.
        case failsWithout(PlantedBug, Invariant)

        /// Whether the seed finds the bug.
        package var isFound: Bool {
            if case .found = self { true } else { false }
        }

        /// The result as a sentence.
        package var description: String {
            switch self {
            case .found(let bug, let invariant): "\(bug.name) is found by \(invariant)"
            case .noSeed(let bug): "\(bug.name) SURVIVES: the file has no seed for it"
            case .notFound(let bug, let invariant, let other):
                "\(bug.name) SURVIVES: its seed does not break \(invariant), but \(other.map { "\($0)" } ?? "nothing")"
            case .failsWithout(let bug, let invariant): "\(bug.name): its seed breaks \(invariant) even WITHOUT the bug"
            }
        }
    }

    private let seeds: [PlantedSeed]

    package init(_ seeds: [PlantedSeed]) {
        self.seeds = seeds
    }

    /// Runs the seed of each bug, with and without the bug. No other simulation may run at the same time.
    package func verdicts(of bugs: [PlantedBug]) -> [Verdict] {
        bugs.map { bug in
            guard let seed = seeds.first(where: { $0.bug == bug }) else { return .noSeed(bug) }
            PlantedBug.plant(bug)
            let planted = Simulation(seed.options).run().violation?.invariant
            PlantedBug.plant(nil)
            guard planted == seed.invariant else { return .notFound(bug, by: seed.invariant, but: planted) }
            if let plain = Simulation(seed.options).run().violation?.invariant {
                return .failsWithout(bug, plain)
            }
            return .found(bug, seed.invariant)
        }
    }
}
