import ProcessOutput

/// Shows the progress of something on the standard error: in place if that is a terminal, and otherwise as a line every
/// few seconds.
package struct ProgressDisplay {
    private static let interval: Duration = .seconds(5)

    private let console: Console
    /// The number of lines on the terminal that the next text replaces.
    private var shownLines = 0
    private var nextLineAt: ContinuousClock.Instant?

    package init(on console: Console) {
        self.console = console
    }

    /// Shows the progress at a time: `text` on a terminal, and `line` elsewhere.
    package mutating func show(
        _ text: @autoclosure () -> String, line: @autoclosure () -> String, at now: ContinuousClock.Instant
    ) {
        if let width = console.errorWidth(), console.understandsCodes {
            // A line that is wrapped would take several on the screen.
            let lines = text().split(separator: "\n").map { $0.prefix(max(width - 1, 1)) }
            console.complain(replacement + lines.map { "\($0)\n" }.joined())
            shownLines = lines.count
        } else if nextLineAt.map({ $0 <= now }) ?? true {
            console.remark(line() + "\n")
            nextLineAt = now.advanced(by: Self.interval)
        }
    }

    /// Removes the progress from the terminal.
    package mutating func clear() {
        if shownLines > 0 { console.complain(replacement) }
        shownLines = 0
    }

    /// Moves the cursor to the first line that was shown, and clears the screen from there.
    private var replacement: String { shownLines == 0 ? "" : "\u{1B}[\(shownLines)A\u{1B}[J" }
}
