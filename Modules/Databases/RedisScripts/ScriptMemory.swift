import Dispatch
import Synchronization

/// Bounds what all running scripts hold together. Thread-safe.
///
/// A script that outgrows ``unsharedBytes`` takes all that it may ever need, or waits for it. So scripts never wait for
/// each other in a circle.
package final class ScriptMemory: Sendable {
    private struct State {
        var limit: Int = .max
        var used: Int = 0
        var waiting: [(byteCount: Int, turn: DispatchSemaphore)] = []

        /// One script always fits.
        mutating func admit(_ byteCount: Int) -> Bool {
            guard used == 0 || byteCount <= limit - used else { return false }
            used += byteCount
            return true
        }
    }

    /// The budget of this process for the shared port.
    package static let shared: ScriptMemory = ScriptMemory()
    /// Its budget for atomic databases, whose scripts can run for much longer.
    package static let databases: ScriptMemory = ScriptMemory()
    /// What a script may hold without the budget, in bytes. Garbage alone does not get there before it is collected.
    static let unsharedBytes: Int = 8 << 20

    private let state: Mutex<State> = Mutex(State())

    /// Creates a budget without a limit.
    package init() {}

    /// The number of scripts that wait.
    var waitingCount: Int { state.withLock { $0.waiting.count } }

    package func limit(to byteCount: Int) {
        state.withLock { $0.limit = byteCount }
    }

    /// Returns the limit for a node's memory. From 512 MiB on, two scripts fit, so a long one delays no other database.
    package static func limitForDatabases(within memory: Int) -> Int {
        max(memory / 8, min(memory, 4 << 30) / 32 * 9)
    }

    /// Blocks the thread until the bytes are free, and those who came earlier have theirs.
    func take(_ byteCount: Int) {
        let turn: DispatchSemaphore? = state.withLock { state in
            if state.waiting.isEmpty, state.admit(byteCount) { return nil }
            state.waiting.append((byteCount, DispatchSemaphore(value: 0)))
            return state.waiting.last?.turn
        }
        turn?.wait()
    }

    func release(_ byteCount: Int) {
        state.withLock { state in
            state.used -= byteCount
            while let next = state.waiting.first, state.admit(next.byteCount) {
                state.waiting.removeFirst().turn.signal()
            }
        }
    }
}
