import ProcessOutput

/// The results of an experiment next to those that were published or predicted.
package struct ExperimentReport: Sendable {
    /// What the experiment did, in one line.
    package let title: String
    /// The results as lines of text.
    package private(set) var lines: [String] = []
    /// The results that are outside their tolerance; empty if everything was reproduced.
    package private(set) var failures: [String] = []

    /// Creates a report without results.
    package init(_ title: String) {
        self.title = title
    }

    /// Appends a line of text.
    package mutating func add(_ line: String) {
        lines.append(line)
    }

    /// Appends a table. The first row is its header.
    package mutating func table(_ rows: [[String]]) {
        lines += Table(figures: rows, gap: 3).lines.map { "  " + $0 }
    }

    /// Records a failure if a condition does not hold.
    package mutating func require(_ holds: Bool, _ failure: @autoclosure () -> String) {
        if !holds {
            failures.append(failure())
        }
    }

    /// Records a failure if a value differs from the expected one by more than the tolerance. The expected value is
    /// rounded to `digits` decimals, which adds to the tolerance.
    package mutating func require(
        _ name: String, _ value: Double, near expected: Double, within tolerance: Double, digits: Int
    ) {
        let rounding = (0..<digits).reduce(0.5) { half, _ in half / 10 }
        require(
            abs(value - expected) <= expected * tolerance + rounding,
            "\(name): \(Self.text(value, digits + 1)) is not within \(Self.text(tolerance * 100, 0)) % of \(expected)")
    }

    /// The report as text, with the verdict at the end.
    package var text: String {
        let verdict = failures.isEmpty ? ["reproduced"] : failures.map { "NOT reproduced: \($0)" }
        return ([title] + lines + verdict).joined(separator: "\n")
    }

    /// Returns a number with a fixed number of decimals.
    package static func text(_ value: Double, _ digits: Int) -> String {
        NumberText.fixed(value, digits: digits) ?? "\(value)"
    }
}
