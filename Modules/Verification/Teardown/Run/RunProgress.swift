import Histories
import StateMachines
import Synchronization

/// What is known of a run in progress, for its conductor and for a person who waits.
final class RunProgress: Sendable {
    private struct State {
        var isIdle = true
        var isAudited = false
        var lastLine: Int64 = 0
        var lastCount = 0
    }

    private let state = Mutex(State())
    private let say: @Sendable (String) -> Void

    /// The time between two lines in nanoseconds.
    private static let interval: Int64 = 10_000_000_000

    /// Creates the progress of a run that has not begun. `say` gets one line after another.
    init(_ say: @escaping @Sendable (String) -> Void) {
        self.say = say
    }

    /// Whether no client waits for a response.
    var isIdle: Bool { state.withLock(\.isIdle) }

    /// Whether every key has been read from all owners.
    var isAudited: Bool { state.withLock(\.isAudited) }

    /// Notes an event that was handled.
    func note(_ judge: RunJudge, _ event: RunEvent) {
        let count = judge.workload.history.operations.count
        let rate = state.withLock { state -> Int64? in
            state.isIdle = judge.isIdle
            state.isAudited = judge.isAudited
            let elapsed = judge.now - state.lastLine
            guard elapsed >= Self.interval else { return nil }
            defer { (state.lastLine, state.lastCount) = (judge.now, count) }
            return Int64(count - state.lastCount) * 1_000_000_000 / elapsed
        }
        let time = Instant(nanoseconds: judge.now)
        switch event {
        case .phase(let phase): say("\(time) \(phase.text)")
        case .fault(_, _, _, let text): say("\(time)   \(text)")
        default: break
        }
        if let rate {
            say("\(time)   \(count) requests, \(rate)/s")
        }
    }
}

extension RunPhase {
    /// What happens in the phase, in a few words.
    var text: String {
        switch self {
        case .starting: "starting the nodes"
        case .faults: "clients send requests while faults happen"
        case .recovery: "the faults have ended, and requests must succeed again"
        case .settling: "the clients have stopped; waiting until the cluster has finished its work"
        case .audit: "reading every key from all of its owners"
        }
    }
}
