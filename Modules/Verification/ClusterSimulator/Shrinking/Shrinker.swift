import Histories

/// Makes a run that breaks a rule smaller. It leaves out classes of faults and clients, then single faults and turns,
/// as long as the run still breaks the same rule.
///
/// It tries smaller and smaller parts until none can be left out, or until the attempts are used up. This is delta
/// debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002).
package struct Shrinker {
    /// The smallest run so far that breaks the rule.
    package private(set) var smallest: RunOutcome
    /// The number of runs that were tried.
    package private(set) var attempts = 0

    private let invariant: Invariant
    private let attemptLimit: Int
    private let run: (RunOptions) -> RunOutcome
    private let report: (RunOutcome, Omissions) -> Void

    /// Creates a shrinker for a run that broke a rule; returns `nil` if it broke none. `report` gets each smaller run,
    /// and what that run leaves out in addition to the one before.
    package init?(
        _ outcome: RunOutcome, attemptLimit: Int = 2000,
        run: @escaping (RunOptions) -> RunOutcome = { Simulation($0).run() },
        report: @escaping (RunOutcome, Omissions) -> Void = { _, _ in }
    ) {
        guard let violation = outcome.violation else { return nil }
        smallest = outcome
        invariant = violation.invariant
        self.attemptLimit = attemptLimit
        self.run = run
        self.report = report
    }

    /// The number of faults and turns in the smallest run.
    package var size: Int { Self.size(of: smallest) }

    private static func size(of outcome: RunOutcome) -> Int {
        outcome.parts.reduce(0) { sum, part in
            sum + (0..<part.count).count { !outcome.options.omissions.contains($0, of: part.source) }
        }
    }

    /// Makes the run as small as possible.
    package mutating func shrink() {
        for part in smallest.parts {
            omit(0..<Int.max, of: part.source)
        }
        var before = Int.max
        while size < before, attempts < attemptLimit {
            before = size
            for part in smallest.parts {
                shrink(part.source)
            }
        }
    }

    /// Tries to leave out parts of one class or client, beginning at the end: first everything, then halves, quarters,
    /// and so on.
    private mutating func shrink(_ source: Omissions.Source) {
        var length = count(of: source)
        while length > 0, attempts < attemptLimit {
            var start = count(of: source) - 1
            while start >= 0 {
                let first = max(start - length + 1, 0)
                // The run ends there, so also leave out everything that would follow.
                omit(first..<(start == count(of: source) - 1 ? .max : start + 1), of: source)
                start = min(first, count(of: source)) - 1
            }
            length = length == 1 ? 0 : (length + 1) / 2
        }
    }

    private func count(of source: Omissions.Source) -> Int {
        smallest.parts.first { $0.source == source }?.count ?? 0
    }

    private mutating func omit(_ range: Range<Int>, of source: Omissions.Source) {
        let present = (range.lowerBound..<min(range.upperBound, max(count(of: source), range.lowerBound)))
        guard attempts < attemptLimit,
            !present.allSatisfy({ smallest.options.omissions.contains($0, of: source) })
        else { return }
        var options = smallest.options
        options.omissions.insert(range, of: source)
        attempts += 1
        let outcome = run(options)
        guard outcome.violation?.invariant == invariant, Self.size(of: outcome) < size else { return }
        let leftOut = smallest.options.omissions.additions(by: range, of: source)
        smallest = outcome
        report(outcome, leftOut)
    }
}
