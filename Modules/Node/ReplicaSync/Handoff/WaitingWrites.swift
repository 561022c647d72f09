import StateMachines

/// Writes that wait at this node for other members, for the status. Nothing is decided by it.
package struct WaitingWrites: Equatable, Sendable {
    /// An upper bound of their number.
    package var count: Int
    /// No later than when the oldest began to wait, unless it ``predatesStart``.
    package var since: Instant
    /// Whether some were found in the store at the start. The store does not record their age.
    package var predatesStart: Bool = false

    /// The count of hints that were found at the start, which is more than a store can have.
    static let uncounted: Int = Int(Int32.max)

    func with(count: Int) -> WaitingWrites { WaitingWrites(count: count, since: since, predatesStart: predatesStart) }

    /// Returns these writes together with others.
    package func adding(_ other: WaitingWrites?) -> WaitingWrites {
        guard let other else { return self }
        return WaitingWrites(
            count: count + other.count, since: min(since, other.since),
            predatesStart: predatesStart || other.predatesStart)
    }
}

extension [WaitingWrites] {
    /// All of them together; `nil` if there are none.
    package var total: WaitingWrites? { reduce(nil) { $1.count > 0 ? $1.adding($0) : $0 } }
}
