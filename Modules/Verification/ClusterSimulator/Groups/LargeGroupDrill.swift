import Histories
import ReplicaSync
import Ring

/// The owners of a large group restart in turn, and then one misses the replacement of all its pages.
struct LargeGroupDrill {
    private let cluster: ScriptedCluster
    private let group: OverwrittenGroup
    private let seed: UInt64

    init(seed: UInt64) {
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.repair.period = .seconds(3)
        options.reaping.period = .seconds(5)
        self.seed = seed
        cluster = ScriptedCluster(options: options, seed: seed)
        group = OverwrittenGroup(in: cluster, valueBytes: 4096)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start(nodes: 3)
            try group.write(2 * OverwrittenGroup.rowCount, at: group.owners[0])
            try rest(for: 20)
            try restartInTurn()
            try replacePages(without: group.owners[Int(seed % 3)])
            return nil
        } catch {
            var violation = error
            violation.story = cluster.story
            return violation
        }
    }

    private func restartInTurn() throws(Violation) {
        let before = group.passCount
        for host in group.owners {
            cluster.world.end(host, by: .kill)
            try rest(for: 15)
            try cluster.starting { try cluster.world.start(host) }
            try rest(for: 15)
        }
        guard group.passCount == before else {
            throw Violation(.restartsCostWhatChanged, "three restarts have caused \(group.passCount - before) passes")
        }
    }

    private func replacePages(without absent: SimulatedHost) throws(Violation) {
        let others = group.owners.filter { $0 !== absent }
        cluster.world.end(absent, by: .powerCut)
        try group.write(3 * OverwrittenGroup.rowCount, at: others[0])
        try rest(for: 20)
        let limit = group.storedBytes(at: others[0]) * 4 / 3
        // They forget their discards, so repair spreads the dead pages.
        for host in others {
            cluster.world.end(host, by: .kill)
            try cluster.restart(host)
        }
        try cluster.restart(absent)
        try rest(for: 90)
        for host in group.owners where group.storedBytes(at: host) > limit {
            throw Violation(
                .groupsLeaveNothing, "host \(host.index) has \(group.storedBytes(at: host)) of \(limit) bytes")
        }
        for host in group.owners { _ = try group.liveCount(at: host) }
    }

    private func rest(for seconds: Int) throws(Violation) {
        for _ in 0..<seconds / 5 {
            if let host = group.owners.first(where: { $0.node != nil }) { try group.visit(at: host) }
            group.pause(seconds: 5)
        }
    }
}
