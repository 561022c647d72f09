import Ring

/// What a node knows of whether its cluster has all data of one time.
package struct ClusterCondition: Equatable, Sendable {
    let role: ClusterRole
    private let lacksPartitions: Bool

    package init(role: ClusterRole, lacksPartitions: Bool = false) {
        self.role = role
        self.lacksPartitions = lacksPartitions
    }

    package init(of ring: HashRing) { self.init(role: ring.role, lacksPartitions: ring.lostPartitions != nil) }

    /// If not, a point would offer a time at which the cluster lacked data, and let retention end the earlier ones.
    var isWhole: Bool { role != .standby && !lacksPartitions }
}
