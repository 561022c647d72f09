import Histories
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// A member is away while a group of constant size replaces its pages many times, and then returns.
final class AbsenceDrill {
    private enum Absence: CaseIterable {
        case down, cutOff
        /// Only the writes to it are lost. So it misses all discards, and still gets the pages by repair.
        case missingWrites
    }

    private let absence: Absence
    private let cluster: ScriptedCluster
    private let group: OverwrittenGroup
    private var generator: SeededGenerator

    private var world: World { cluster.world }

    init(seed: UInt64) {
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.repair.period = .seconds(3)
        options.reaping.period = .seconds(5)
        absence = Absence.allCases[Int(seed % UInt64(Absence.allCases.count))]
        generator = SeededGenerator(seed: seed ^ 0xab5e)
        cluster = ScriptedCluster(options: options, seed: seed)
        group = OverwrittenGroup(in: cluster)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try play()
            return nil
        } catch {
            var violation = error
            violation.story = cluster.story + world.hosts.map(contents)
            return violation
        }
    }

    private func play() throws(Violation) {
        try cluster.start(nodes: 3 + Int(generator.below(3)))
        let owners = group.owners
        let absent =
            absence == .missingWrites ? owners[2] : world.hosts[Int(generator.below(UInt64(world.hosts.count)))]
        let others = world.hosts.filter { $0 !== absent }
        let writer = owners[owners[0] === absent ? 1 : 0]
        try group.write(OverwrittenGroup.rowCount, at: writer)

        world.report("the owners are \(owners.map(\.index)), and host \(absent.index) goes away: \(absence)")
        switch absence {
        case .down: world.end(absent, by: .powerCut)
        case .cutOff: cut(absent, from: others)
        case .missingWrites: cluster.holds.add([.store], to: absent)
        }
        try group.write(6 * OverwrittenGroup.rowCount, at: writer)
        group.pause(seconds: 30)
        try checkGrowth(at: others, beyond: group.liveCount(at: writer))

        if generator.chance(1, in: 3) { try group.clear(at: writer) }
        if generator.chance(2, in: 3) { try forgetDiscards(at: owners.filter { $0 !== absent }) }
        world.report("host \(absent.index) returns")
        world.network.unblockAll()
        cluster.holds.lose()
        try cluster.starting { try world.start(absent) }
        if generator.chance(1, in: 3) { try group.write(OverwrittenGroup.rowCount, at: absent) }
        try awaitCleanStores()
    }

    private func cut(_ host: SimulatedHost, from others: [SimulatedHost]) {
        world.network.block(others.flatMap { [World.pair(host.index, $0.index), World.pair($0.index, host.index)] })
    }

    /// Restarts some nodes. Their stores then remember as little of the first discards as they would after a month.
    private func forgetDiscards(at hosts: [SimulatedHost]) throws(Violation) {
        for host in hosts {
            world.end(host, by: .kill)
            try cluster.restart(host)
        }
        group.pause(seconds: 30)
    }

    private func checkGrowth(at hosts: [SimulatedHost], beyond liveCount: Int) throws(Violation) {
        let limit = 2 * liveCount
        for host in hosts {
            guard let node = host.node else { continue }
            let usage = node.reader.usage(of: 0...UInt64.max)
            // The pages that come back by repair leave tombstones.
            let tombstones = absence == .missingWrites ? usage.deleted : 0
            // A record has less than 1 KiB, and a segment 64.
            let kibibytes = limit + tombstones + 2 * 64
            guard usage.records - tombstones <= limit, node.reader.hintCount <= limit,
                node.storageStatistics.logBytes <= kibibytes << 10
            else {
                throw Violation(.absenceCostsNoSpace, "the group has \(liveCount) objects, but \(contents(of: host))")
            }
        }
    }

    /// Waits until the stores have stayed clean for several comparisons, long before the hourly sweep.
    private func awaitCleanStores() throws(Violation) {
        var cleanSeconds = 0
        for second in 0... {
            group.pause(seconds: 1)
            do throws(Violation) {
                try checkStores()
                cleanSeconds += 1
            } catch {
                guard second < 180 else { throw error }
                cleanSeconds = 0
            }
            if cleanSeconds == 10 { return }
        }
    }

    private func checkStores() throws(Violation) {
        for host in world.hosts {
            let liveCount = try group.liveCount(at: host)
            guard let reader = host.node?.reader, reader.usage(of: 0...UInt64.max).records == liveCount,
                reader.hintCount == 0
            else { throw Violation(.groupsLeaveNothing, "\(contents(of: host)), and needs \(liveCount) objects") }
        }
        if let violation = ClusterChecker(world: world).checkCopies() { throw violation }
    }

    private func contents(of host: SimulatedHost) -> String {
        guard let node = host.node else { return "host \(host.index) is down" }
        let usage = node.reader.usage(of: 0...UInt64.max)
        return "host \(host.index) has \(usage.closedValues) objects, \(usage.deleted) tombstones, "
            + "\(node.reader.hintCount) hints and a log of \(node.storageStatistics.logBytes) bytes"
    }
}
