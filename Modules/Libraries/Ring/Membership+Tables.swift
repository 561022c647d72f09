import StateMachines

/// Whether a cluster balances the shards of its tables (``ShardPlacement``).
///
/// The choice is a mark in the software version of a member, because earlier releases store that and pass it on. A
/// member copies the mark when it sees it, and keeps it when it starts, so it outlasts the record that had it first.
extension Membership {
    /// Whether the founder of the cluster or an operator has chosen it. O(members).
    package var choosesBalancedTables: Bool { records.contains { $0.supports(.choiceOfBalancedTables) } }

    /// Whether the choice takes effect: all members in the ring have to compute the same owners.
    package var balancesTables: Bool {
        choosesBalancedTables && records.allSatisfy { !$0.effectiveState.isInRing || $0.supports(.balancedTables) }
    }
}

extension Member {
    /// Adds the mark, if the member's release knows it. Only the member itself may do this.
    package mutating func chooseBalancedTables() {
        guard supports(.balancedTables) else { return }
        let version = String(softwareVersion.prefix { $0 != "+" })
        softwareVersion = capabilities.union(.choiceOfBalancedTables).announcement(by: version)
    }
}
