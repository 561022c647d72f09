import CommandSupport
import Synchronization

/// Shows how many bytes of a phase of a backup or a restore are done, and how long the rest will take. Any task can
/// use it.
final class BackupProgress: Sendable {
    private struct State {
        var display: ProgressDisplay
        var done = 0
        /// Nothing is shown in the first second, in which many phases end.
        var nextShowing: ContinuousClock.Instant
    }

    private let activity: String
    private let total: Int
    private let began = ContinuousClock.now
    private let state: Mutex<State>

    init(_ activity: String, byteCount: Int, on console: Console) {
        self.activity = activity
        total = byteCount
        state = Mutex(State(display: ProgressDisplay(on: console), nextShowing: ContinuousClock.now + .seconds(1)))
    }

    func advance(by byteCount: Int, at now: ContinuousClock.Instant = .now) {
        state.withLock { state in
            state.done += byteCount
            guard now >= state.nextShowing, state.done > 0 else { return }
            state.nextShowing = now + .milliseconds(250)
            let left = (now - began) / .seconds(1) * Double(total - state.done) / Double(state.done)
            let amount = "\(Quantity.bytes(UInt64(state.done))) of \(Quantity.bytes(UInt64(total)))"
            let percent = Quantity.percent(state.done, of: total)
            let line = "\(activity): \(amount) (\(percent)), \(Quantity.seconds(left)) left"
            state.display.show(line, line: line, at: now)
        }
    }

    /// Removes the progress from the terminal.
    func end() {
        state.withLock { $0.display.clear() }
    }
}
