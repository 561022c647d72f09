import Causality
import Histories
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage
import TableEngine
import VirtualDisk

/// Fills the disks or the memory of all three members, or with an even seed of two. Then workers and deletes empty the
/// store, while producers keep trying.
struct DrainDrill {
    enum Resource {
        case disks, memory
    }

    private static let reserve: Int = 1 << 20

    private let resource: Resource
    private let hasStream: Bool
    private let fullCount: Int
    private let cluster: ScriptedCluster
    private let groups: WorldGroups
    private let nodes: TableNodes
    private let upkeep: UpkeepNodes

    init(filling resource: Resource, hasStream: Bool = false, seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.diskReserve = Self.reserve
        var limits = GroupLimits()
        limits.headBytes = 1 << 10
        limits.pageBytes = 4 << 10
        limits.allowanceBytes = 4 << 10
        self.resource = resource
        self.hasStream = hasStream
        fullCount = seed.isMultiple(of: 2) ? 2 : 3
        cluster = ScriptedCluster(options: options, seed: seed)
        groups = WorldGroups(in: cluster.world)
        nodes = TableNodes(in: groups, seed: generator.next())
        upkeep = UpkeepNodes(of: nodes, and: hasStream ? [StreamUser.log.name] : [], using: &generator)
        nodes.clockError.own = 0
        groups.host(nodes, within: limits)
        cluster.groups = groups
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start(nodes: 3)
            upkeep.followPlacements()
            cluster.run(for: 10_000)
            try play()
            return nil
        } catch {
            var violation = error
            violation.story = cluster.story + cluster.world.hosts.map(room)
            return violation
        }
    }

    private func play() throws(Violation) {
        let key = ScriptedKey(in: cluster)
        let queues = BackloggedQueues(in: cluster, on: groups)
        let table = DrainedTable(in: cluster, of: nodes)
        try key.write(ScriptedKey.value)
        try queues.fill()
        if hasStream { try table.user.enable() }
        try table.fill()

        takeRoom()
        try queues.produceUntilRefused()
        try queues.workOff()
        // A runner with room learns of full owners only from a page, so until then its head grows.
        if hasStream, fullCount == 3 {
            // The log may grow if the workers or the deletes have freed enough.
            takeRoom(and: Self.reserve / 16)
            try table.deleteItemsBesideStream()
            takeRoom()
        } else {
            try table.deleteItems()
        }

        if resource == .memory { setPressure(.exhausted) }
        try queues.keepResultsUntilRefused()
        try key.write(.tombstone)
        try table.expireAndDelete()
        try queues.clear()
    }

    private func takeRoom(and furtherBytes: Int = 0) {
        cluster.world.report("the \(resource) of \(fullCount) hosts run out")
        guard resource == .disks else { return setPressure(.critical) }
        // As long as one member coordinates writes, the others store their copies.
        let free = fullCount == 3 ? Self.reserve : Self.reserve / 4 * 3
        // The second time takes what compaction has freed.
        for _ in 0..<2 {
            for host in cluster.world.hosts.prefix(fullCount) {
                host.fileSystem.setCapacity(host.fileSystem.usedBytes + free - furtherBytes)
            }
            cluster.run(for: 3000)
        }
    }

    private func setPressure(_ pressure: MemoryPressure) {
        for node in cluster.nodes.prefix(fullCount) { node.store.memoryPressure = pressure }
    }

    private func room(of host: SimulatedHost) -> String {
        let free = (try? host.fileSystem.space(SimulatedHost.directory).free) ?? 0
        let garbage = host.node.map { $0.storageStatistics.logBytes - $0.storageStatistics.liveBytes } ?? 0
        return
            "host \(host.index) ends with \(free) free bytes and \(garbage) of garbage; its reserve is \(Self.reserve)"
    }
}
