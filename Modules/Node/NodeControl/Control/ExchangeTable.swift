import StateMachines

/// Decides whether to start an exchange of memberships with a member: not while another one is under way there.
///
/// Several causes often call for an exchange at the same time, such as a new digest and a disagreement about a
/// partition. One answer serves all of them. Each exchange ends, because ``ControlCalls`` has a timeout.
///
/// ```
///   idle ──begin──► under way ──end──► idle
/// ```
struct ExchangeTable {
    private var exchanges: [(node: NodeID, began: Instant)] = []

    /// Begins an exchange with a node. Returns `false` if one is under way.
    mutating func begin(with node: NodeID, at now: Instant) -> Bool {
        guard !exchanges.contains(where: { $0.node == node }) else { return false }
        exchanges.append((node, now))
        return true
    }

    /// Ends the exchange with a node, and returns when it began; `nil` if there was none.
    @discardableResult
    mutating func end(with node: NodeID) -> Instant? {
        exchanges.firstIndex { $0.node == node }.map { exchanges.remove(at: $0).began }
    }
}
