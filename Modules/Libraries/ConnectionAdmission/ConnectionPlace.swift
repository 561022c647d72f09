import StateMachines
import Synchronization

/// One connection's place in a ``ConnectionBudget``. The connection reports when it becomes busy
/// and when it becomes idle.
package final class ConnectionPlace: Sendable {
    /// When the connection became idle, in nanoseconds, or one of the special values below.
    private let state: Atomic<Int64>
    let close: @Sendable () -> Void

    private static let busy = Int64.min
    private static let displaced = Int64.min + 1

    init(idleSince now: Instant, close: @escaping @Sendable () -> Void) {
        state = Atomic(now.nanoseconds)
        self.close = close
    }

    /// Marks the connection as busy. Returns `false` if it has just lost its place: it is being closed, and
    /// must not begin anything.
    package func becomeBusy() -> Bool {
        guard state.exchange(Self.busy, ordering: .relaxed) == Self.displaced else { return true }
        state.store(Self.displaced, ordering: .relaxed)
        return false
    }

    /// Marks a busy connection as idle from `now` on.
    package func becomeIdle(at now: Instant) {
        _ = state.compareExchange(expected: Self.busy, desired: now.nanoseconds, ordering: .relaxed)
    }

    /// Whether the place was given to another connection.
    package var isDisplaced: Bool { state.load(ordering: .relaxed) == Self.displaced }

    /// When the connection became idle; `nil` if it is busy or displaced.
    var idleSince: Int64? {
        let value = state.load(ordering: .relaxed)
        return value == Self.busy || value == Self.displaced ? nil : value
    }

    /// Takes the place away if the connection has been idle since then. Returns `false` if it
    /// was active in the meantime.
    func displace(idleSince since: Int64) -> Bool {
        state.compareExchange(expected: since, desired: Self.displaced, ordering: .relaxed).exchanged
    }
}
