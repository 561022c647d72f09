import Coordinator
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines

/// Starts nodes with `--replace` on empty directories, as after missing mounts, and later has the disks return.
///
/// ```
///   one member stops ─► write ─► others stop ─► the first starts ─► empty nodes start ─► the disks return ─► read
/// ```
/// Nobody forces anything, and no disk is lost, so every acknowledged write has to stay.
final class EmptyVolumeDrill {
    private var generator: SeededGenerator
    private let cluster: ScriptedCluster
    private let written: WrittenKeys
    /// Whether each empty node sees the cluster as if only its own predecessor had stopped. That happens if a node
    /// stalls between its decision and its first exchange.
    private let areStartsBlind: Bool
    private var world: World { cluster.world }

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed ^ 0xe3_77)
        areStartsBlind = seed % 2 == 0
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        options.reaping.period = nil
        cluster = ScriptedCluster(options: options, seed: generator.next())
        written = WrittenKeys(in: cluster)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        cluster.play(nodes: [3, 3, 4, 5][Int(generator.below(4))]) { _ throws(Violation) in
            let hosts: [SimulatedHost] = world.hosts.shuffled(using: &generator)
            let unmounted: [SimulatedHost] = Array(hosts.dropFirst().prefix([1, 2, 2, 3][Int(generator.below(4))]))
            written.write(20, RequestOptions(write: .quorum, sloppy: false))
            world.end(hosts[0], by: .kill)
            cluster.run(for: 3000)
            written.write(40, RequestOptions(write: .quorum, sloppy: false))
            for host in unmounted { world.end(host, by: .powerCut) }
            try cluster.restart(hosts[0])
            try startEmptyNodes(replacing: unmounted, seed: hosts[0])
            try mount(unmounted)
            try check()
        }
    }

    private func startEmptyNodes(replacing members: [SimulatedHost], seed: SimulatedHost) throws(Violation) {
        var waiting: [(new: SimulatedHost, old: SimulatedHost)] = members.compactMap { old in
            world.addHost().map { ($0, old) }
        }
        for (new, _) in waiting { new.isGone = true }
        for _ in 0..<10 {
            for (new, old) in waiting {
                try start(new, replacing: old, beside: members, seed: seed)
                if !areStartsBlind { cluster.run(for: Int64(generator.below(2) * generator.below(3000))) }
            }
            waiting.removeAll { $0.new.node != nil }
            cluster.run(for: 2000)
        }
    }

    private func start(
        _ new: SimulatedHost, replacing old: SimulatedHost, beside members: [SimulatedHost], seed: SimulatedHost
    ) throws(Violation) {
        guard let invitation = world.invitation(from: seed.index),
            let replacement = Replacement(
                of: "host-\(old.index)", by: "host-\(new.index)", isInMemory: false, in: invitation.membership)
        else { return }
        let others: [NodeID] = areStartsBlind ? members.map(\.id).filter { $0 != old.id } : []
        let running: Set<NodeID> = Set(cluster.nodes.map(\.id) + others + [new.id])
        let membership: Membership = world.enroll(new, joining: invitation)
        switch replacement.outcome(for: new.id, in: membership, world.ring, running: running) {
        case .takePlace(_, let result):
            world.report("host \(new.index) takes the place of host \(old.index)")
            new.isGone = false
            try cluster.starting { try world.found(new, with: result, seeds: [invitation.seed]) }
        case .wait(let reason, _) where members.count == 1, .refuse(let reason):
            throw Violation(.starts, "host \(new.index) does not start: \(reason)")
        case .wait:
            break
        }
    }

    /// Starts the members with their own disks, unless they are refused.
    private func mount(_ members: [SimulatedHost]) throws(Violation) {
        for host in members {
            host.isGone = world.mergedMembership?[host.id]?.effectiveState == .removed
            if !host.isGone { try cluster.starting { try world.start(host) } }
        }
        // Those whose removal was held back are removed once the others have their copies.
        let isSettled: Bool = cluster.run(for: 300_000, step: 1000) {
            for host in members where host.node?.view.ownIndex == nil {
                world.end(host, by: .kill)
                host.isGone = true
            }
            return ClusterChecker(world: world).isAtRest
        }
        guard isSettled else { throw Violation(.comesToRest, "the cluster does not come to rest with its disks") }
    }

    private func check() throws(Violation) {
        for key in written.keys {
            let get = GetRequest(key: key, options: RequestOptions(read: .quorum, sloppy: false))
            if case .found = cluster.ask(.get(get), of: world.running[0]) { continue }
            throw Violation(.onlyOperatorsGiveUpData, "\(String(buffer: key)) is gone, although no disk is")
        }
    }
}
