import Foundation
import ProcessOutput

/// Shows the progress of the demo: a moving bar on a terminal, a line now and then elsewhere.
@MainActor
final class Console {
    private let isTerminal = isatty(STDOUT_FILENO) == 1
    private var lastLine = ContinuousClock.now
    private var barIsShown = false
    /// When the amount of work was first known in this step, and how much it was.
    private var origin: (time: ContinuousClock.Instant, amount: Int)?

    /// Prints a step of the demo, or something that has happened in it.
    func say(_ text: String) {
        clearBar()
        print(text)
        fflush(nil)
        origin = nil
        lastLine = .now
    }

    /// Shows what the demo is waiting for.
    func show(_ work: UnfinishedWork) {
        let now = ContinuousClock.now
        if let amount = work.amount, amount > origin?.amount ?? 0 { origin = (now, amount) }
        guard isTerminal || lastLine.duration(to: now) > .seconds(5) else { return }
        lastLine = now
        var text = work.what
        var done = 0.0
        if let origin, let amount = work.amount, amount < origin.amount {
            done = 1 - Double(amount) / Double(origin.amount)
            text += ", \(Int((origin.time.duration(to: now).seconds * (1 / done - 1)).rounded())) s left"
        }
        if isTerminal {
            let filled = Int(done * 24)
            let bar = String(repeating: "█", count: filled) + String(repeating: "░", count: 24 - filled)
            print("\r\u{1b}[2K  \(bar)  \(text)", terminator: "")
            barIsShown = true
        } else {
            print("  \(text)")
        }
        fflush(nil)
    }

    private func clearBar() {
        guard barIsShown else { return }
        print("\r\u{1b}[2K", terminator: "")
        barIsShown = false
    }
}

extension Duration {
    /// The duration in seconds, with fractions.
    var seconds: Double {
        Double(components.seconds) + Double(components.attoseconds) / 1e18
    }

    /// The duration as text: `12.3 s`.
    var text: String {
        let tenths = Int((seconds * 10).rounded())
        return "\(tenths / 10).\(tenths % 10) s"
    }
}

extension Int {
    /// The number with separated thousands: `1,234,567`.
    var grouped: String { NumberText.grouped(self) }
}
