import Synchronization

/// What the ``OutputBudget``s of a node share, so that all of its planes have one limit. A step that does not wait for
/// room takes no lock.
package final class OutputPool: Sendable {
    /// The rank of a plane's oldest open account.
    final class Oldest: Sendable {
        let rank: Atomic<Int> = Atomic(.max)
    }

    /// The first claim in a plane's line that has found no room.
    struct Shortage: Equatable, Sendable {
        let rank: Int
        let byteCount: Int
    }

    private let used: Atomic<Int> = Atomic(0)
    private let reservations: Atomic<Int> = Atomic(0)
    private let lastRank: Atomic<Int> = Atomic(0)
    private let planes: Mutex<[Oldest]> = Mutex([])
    private let unserved: Mutex<[Shortage]> = Mutex([])
    private let isAnyUnserved: Atomic<Bool> = Atomic(false)

    package init() {}

    var usedBytes: Int { used.load(ordering: .relaxed) }
    var reservationCount: Int { reservations.load(ordering: .relaxed) }
    var shortages: [Shortage] { unserved.withLock { $0 } }
    var hasShortage: Bool { isAnyUnserved.load(ordering: .relaxed) }

    func addPlane() -> Oldest {
        let oldest = Oldest()
        planes.withLock { $0.append(oldest) }
        return oldest
    }

    /// Returns the place of a new account among those of all planes, by age.
    func nextRank() -> Int { lastRank.add(1, ordering: .relaxed).newValue }

    func isOldest(_ rank: Int) -> Bool {
        planes.withLock { all in all.allSatisfy { $0.rank.load(ordering: .relaxed) >= rank } }
    }

    func add(bytes: Int, reservations count: Int) {
        used.add(bytes, ordering: .relaxed)
        reservations.add(count, ordering: .relaxed)
    }

    func replace(_ old: Shortage?, by new: Shortage?) {
        unserved.withLock { all in
            all.removeAll { $0 == old }
            if let new { all.append(new) }
            isAnyUnserved.store(!all.isEmpty, ordering: .relaxed)
        }
    }
}
