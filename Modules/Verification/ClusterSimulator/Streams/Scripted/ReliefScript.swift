import GroupKinds
import Histories
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage
import TableEngine
import VirtualDisk

/// A few items are overwritten until their records have filled the disks, while a trigger stands still. Then it
/// catches up, or with an odd seed it never does.
final class ReliefScript {
    private static let reserve: Int = 1 << 20

    private let cluster: ScriptedCluster
    private let groups: WorldGroups
    private let nodes: TableNodes
    private let upkeep: UpkeepNodes
    private let catchesUp: Bool

    init(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.diskReserve = Self.reserve
        var limits = GroupLimits()
        (limits.headBytes, limits.pageBytes) = (1 << 10, 4 << 10)
        catchesUp = seed.isMultiple(of: 2)
        cluster = ScriptedCluster(options: options, seed: seed)
        groups = WorldGroups(in: cluster.world)
        nodes = TableNodes(in: groups, seed: generator.next())
        upkeep = UpkeepNodes(of: nodes, and: [StreamUser.log.name], using: &generator)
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
            violation.story = cluster.story
            return violation
        }
    }

    private func play() throws(Violation) {
        let user = DrainedTable(in: cluster, of: nodes).user
        try user.enable()
        let label = try user.stream().name.label
        var stored = try save(TriggerPosition(stream: label, record: 0), after: nil, for: user)
        for round in 0..<40 { try user.write(.put(colour: round % 4, isDoomed: false)) }
        _ = try user.seek(.latest, in: user.stream())
        let whole = try user.extent()

        leave(Self.reserve * 3 / 2, for: 30)
        try require(user.extent().start == 0, .streamsLast, "a disk with room has cost undelivered records")
        if catchesUp {
            stored = try save(TriggerPosition(stream: label, record: whole.end), after: stored, for: user)
            leave(Self.reserve * 3 / 2, for: 30)
        } else {
            leave(Self.reserve * 7 / 8, for: 90) { _ = user.tries(.put(colour: 0, isDoomed: false), on: 6..<12) }
        }
        let rest = try user.extent()
        try require(rest.byteCount < whole.byteCount / 2, .fullStoresDrain, "a log of \(whole) stays at \(rest)")
        try require(rest.recordCount > 0, .streamsLast, "the newest records are gone")
    }

    /// Keeps the free space of all disks at some size, and has the nodes measure their room each second.
    private func leave(_ freeBytes: Int, for seconds: Int, while work: () -> Void = {}) {
        cluster.world.report("the disks have \(freeBytes) free bytes")
        for second in 0..<seconds {
            for host in cluster.world.hosts {
                guard let node = host.node else { continue }
                host.fileSystem.setCapacity(host.fileSystem.usedBytes + freeBytes)
                let room = (try? host.fileSystem.space(SimulatedHost.directory)).map {
                    DiskRoom(on: $0, reserve: Self.reserve, store: node.storageStatistics)
                }
                nodes.note(StoreRoom(room, failure: node.store.isOutOfRoom ? .full : nil), at: host.index)
            }
            if second.isMultiple(of: 5) { work() }
            cluster.run(for: 1000)
        }
    }

    private func save(_ position: TriggerPosition, after old: ByteBuffer?, for user: StreamUser) throws(Violation)
        -> ByteBuffer
    {
        let new = ByteBuffer(string: TriggerCheckpoint(position: position).text)
        let outcome = user.ask(.stream(.swapCheckpoint(table: user.table, name: "trigger", old: old, new: new)))
        try require(outcome.streamAnswer == .checkpoint(new), .goodput, "the checkpoint is not stored: \(outcome)")
        return new
    }

    private func require(_ holds: Bool, _ rule: Invariant, _ what: String) throws(Violation) {
        if !holds { throw Violation(rule, what) }
    }
}
