import ClusterMessages
import Coordinator
import Histories
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines

/// A member misses writes, and returns under a steady load. Once `toystore wait` would pass, every owner has to have
/// every earlier write, so that any member can be lost.
final class ReturnDrill {
    /// What can bring the writes to the member.
    private enum Way: CaseIterable {
        /// The nodes compare their copies only on command.
        case hints
        /// The same, and the others have had no room for hints.
        case marks
        /// The coordinators have died before they could store their hints.
        case comparison
        /// The same, but the member was only cut off, and the others restart long before it returns.
        case laterComparison
        case all
        /// Three of five members were down, so that only fallbacks have some writes.
        case fallbacks
    }

    private var generator: SeededGenerator
    private let way: Way
    private let cluster: ScriptedCluster
    private let written: WrittenKeys
    private var world: World { cluster.world }

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed ^ 0x3e_70)
        way = Way.allCases[Int(seed % UInt64(Way.allCases.count))]
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        options.reaping.period = nil
        (options.transfer, options.repair.batchBytes) = ((batchBytes: 64, listing: 8), 64)
        options.commitDelay = (least: 2_000_000, spread: 3_000_000)
        if way == .hints || way == .marks { options.repair.period = nil }
        if way == .marks { options.hintLimit = 4 }
        cluster = ScriptedCluster(options: options, seed: generator.next())
        written = WrittenKeys(in: cluster)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        cluster.play(nodes: way == .fallbacks ? 5 : 3 + Int(generator.below(3))) { _ throws(Violation) in
            try missWrites(at: world.hosts[Int(generator.below(3))])
            let earlier: [ByteBuffer] = written.keys
            try cluster.starting { for host in world.hosts { try world.start(host) } }
            for _ in 0..<1000 {
                guard
                    !cluster.membersAgree || cluster.nodes.contains(where: { $0.problems.contains(where: \.isAwaited) })
                else {
                    guard let gap = written.firstGap(among: earlier) else { return }
                    throw Violation(.waitCoversMissedWrites, "the wait has passed, but \(gap)")
                }
                written.write(2, RequestOptions(), within: 10)
                cluster.run(for: 10)
            }
            throw Violation(.waitCoversMissedWrites, "the wait does not end: \(cluster.nodes.flatMap(\.problems))")
        }
    }

    private func missWrites(at host: SimulatedHost) throws(Violation) {
        guard way == .comparison || way == .laterComparison else {
            for absent in way == .fallbacks ? Array(world.hosts.prefix(3)) : [host] { world.end(absent, by: .kill) }
            cluster.run(for: 3000)
            let isSloppy: Bool = way == .fallbacks || generator.chance(1, in: 2)
            return written.write(200, RequestOptions(write: .quorum, sloppy: isSloppy))
        }
        let others: [SimulatedHost] = world.hosts.filter { $0 !== host }
        world.network.block(others.flatMap { [World.pair(host.index, $0.index), World.pair($0.index, host.index)] })
        written.write(200, RequestOptions(write: .quorum, sloppy: false), within: 200)
        for host in world.hosts where way == .comparison || others.contains(where: { $0 === host }) {
            world.end(host, by: .kill)
        }
        if way == .laterComparison {
            for other in others { try cluster.starting { try world.start(other) } }
            cluster.run(for: 30_000)
        }
        world.network.unblockAll()
    }
}
