import Synchronization

/// A limit on the bytes that several requests hold together.
package final class ByteBudget: Sendable {
    private let rest: Mutex<Int>

    package init(_ limit: Int) {
        rest = Mutex(limit)
    }

    /// Takes `bytes` from the budget; returns `false` if fewer are left. A smaller amount may still be available.
    package func take(_ bytes: Int) -> Bool {
        rest.withLock { rest in
            guard bytes <= rest else { return false }
            rest -= bytes
            return true
        }
    }

    /// Returns bytes to the budget.
    package func giveBack(_ bytes: Int) {
        rest.withLock { $0 += bytes }
    }
}
