import Causality
import Coordinator
import Hashing
import Histories
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Writes two keys at all nodes of a healthy cluster at once, and checks that their records stop growing. One of them
/// has had an atomic write.
struct RecordGrowth {
    private static let keys: [ByteBuffer] = ["busy", "busy with a register"].map { ByteBuffer(string: $0) }
    private static let value: ByteBuffer = ByteBuffer(string: "x")

    private let cluster: ScriptedCluster

    init(in cluster: ScriptedCluster) {
        self.cluster = cluster
    }

    /// Returns whether the cluster has taken the atomic write and all plain ones. A damaged one may not.
    @discardableResult
    func check() throws(Violation) -> Bool {
        let set: AtomicOperation = AtomicOperation(.set(Self.value, contentType: "", .never))
        guard let first = cluster.world.running.first,
            case .written = cluster.ask(.atomic(AtomicCommand(set, on: Self.keys[1])), of: first)
        else { return false }
        delayFirstOwners()
        let before: [Int] = write(rounds: 4)
        for (key, (before, after)) in zip(Self.keys, zip(before, write(rounds: 24)))
        // Any node may coordinate its first write only now.
        where after > before + cluster.nodes.count {
            throw Violation(
                .recordsStaySmall, "the context of \(String(buffer: key)) has grown from \(before) to \(after) entries")
        }
        return cluster.responses.values.count { if case .written = $0 { true } else { false } } == 28 * 4
    }

    /// Lets the writes of other sites reach each site's first owner last, so that its first reads bring news.
    private func delayFirstOwners() {
        let world: World = cluster.world
        guard let ring = world.mergedRing else { return }
        let owners: [SimulatedHost] = ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: Self.keys[1])))
            .compactMap { id in world.hosts.first { $0.id == id } }
        for owner in owners where owner === owners.first(where: { $0.zone == owner.zone }) {
            for other in world.hosts where other.zone != owner.zone {
                world.network.delays[World.pair(other.index, owner.index)] += 30 * FaultInjector.millisecond
            }
        }
    }

    /// Returns the size of the largest context of each key afterwards.
    private func write(rounds: Int) -> [Int] {
        let running: [Int] = cluster.world.running
        for round in 0..<rounds {
            for key in Self.keys {
                for host in [running[2 * round % running.count], running[(2 * round + 1) % running.count]] {
                    let put: PutRequest = PutRequest(key: key, content: .value(Self.value, contentType: ""))
                    _ = cluster.submit(.put(put), to: host)
                }
            }
            cluster.run(for: 10, step: 10)
        }
        cluster.run(for: 200)
        return Self.keys.map { key in
            let token: UInt64 = cluster.world.ring.tokenSpace.token(of: key).value
            return cluster.nodes.compactMap { try? $0.reader.context(token: token, key: key)?.entryCount }.max() ?? 0
        }
    }
}
