import Coordinator
import Histories
import NodeControl
import ReplicaSync
import SimulatedNode
import StateMachines
import Storage

/// Two or three of three members lose records of unknown keys. Atomic operations have to fail at once with that reason,
/// and to work again once an operator has accepted the loss, without a restart.
struct UnknownLossScript {
    let key: ScriptedKey
    let seed: UInt64

    func run() throws(Violation) {
        let (cluster, world): (ScriptedCluster, World) = (key.cluster, key.cluster.world)
        var generator: SeededGenerator = SeededGenerator(seed: seed)
        _ = try key.sum(of: key.begin(.increment(1), at: key.owners[0]))
        let written: WrittenKeys = WrittenKeys(in: cluster)
        for _ in 0..<60 { written.write(1, RequestOptions(write: .all)) }
        for host in world.hosts { world.end(host, by: .kill) }
        for host in world.hosts.shuffled(using: &generator).prefix(2 + Int(seed % 2)) {
            RecordDamage(.zeroedSector, at: host, near: "written-3", using: &generator)?.apply()
        }
        for host in world.hosts { try cluster.starting { try world.start(host) } }
        cluster.run(for: 20_000)
        for host in world.hosts {
            let request: Int = key.begin(.increment(1), at: host)
            let response: KeyResponse? = cluster.responses[request]
            if case .failed(.storage(let reason, _)) = response, reason.contains("repair --lost") { continue }
            throw Violation(.damageHealsOrIsNamed, "an increment at host \(host.index) gives \(response as Any)")
        }
        try acceptTooEarly()
        for host in world.hosts { world.operate(.acceptRecords, at: host) }
        cluster.run(for: 20_000)
        guard cluster.nodes.allSatisfy({ $0.problems.isEmpty }) else {
            throw Violation(.damageHealsOrIsNamed, "after the operator's word: \(cluster.nodes.flatMap(\.problems))")
        }
        _ = try key.sum(of: key.begin(.increment(1), at: key.owners[0]))
    }

    /// A member that is down may have what another has lost.
    private func acceptTooEarly() throws(Violation) {
        let (cluster, world): (ScriptedCluster, World) = (key.cluster, key.cluster.world)
        guard let damaged = world.hosts.first(where: { $0.node?.damage == .lost }),
            let other = world.hosts.first(where: { $0 !== damaged })
        else { throw Violation(.damageHealsOrIsNamed, "no member says that it has lost records") }
        world.end(other, by: .kill)
        cluster.run(for: 10_000)
        world.operate(.acceptRecords, at: damaged)
        cluster.run(for: 1000)
        guard damaged.node?.reader.mayLackRecords == true else {
            throw Violation(.onlyOperatorsGiveUpData, "host \(damaged.index) gives up records while a holder is down")
        }
        try cluster.restart(other)
    }
}
