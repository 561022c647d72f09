import Causality
import Coordinator
import Histories
import Ring
import StateMachines

/// Five members are cut into two and three, while clients with default settings write many keys at both sides.
///
/// With three members, each would own every key. Here, the smaller side has none, one or two of a key's owners.
struct CutDrill {
    private static let keyCount: Int = 120
    /// The milliseconds before each round of commands. The first ones come before the cut is detected, and the later
    /// ones are further apart than the horizon of atomic writes.
    private static let pauses: [Int64] = [0, 500, 8000, 8000]

    let seed: UInt64

    func run() -> Violation? {
        let options: WorldOptions = WorldOptions(ring: RingConfiguration(partitions: 64, replicas: 3) ?? .standard)
        return ScriptedCluster(options: options, seed: seed).play(nodes: 5, play)
    }

    private func play(in cluster: ScriptedCluster) throws(Violation) {
        var generator: SeededGenerator = SeededGenerator(seed: seed ^ 0xc07)
        let small: [Int] = Array((0..<5).shuffled(using: &generator).prefix(2))
        let clients: [CutClient] = (0..<Self.keyCount).map { CutClient($0, in: cluster, seed: generator.next()) }
        perform(clients.compactMap { $0.prepare() }, in: cluster)
        cluster.run(for: 10_000)

        let pairs: [Int] = small.flatMap { one in
            (0..<5).filter { !small.contains($0) }.flatMap { [World.pair(one, $0), World.pair($0, one)] }
        }
        cluster.world.report("hosts \(small) are cut off")
        cluster.world.network.block(pairs)
        let began: Int64 = cluster.world.now
        for pause in Self.pauses {
            cluster.run(for: pause)
            perform(clients.compactMap { $0.draw() }, in: cluster)
        }
        cluster.world.report("the cut ends")
        cluster.world.network.unblock(pairs)
        cluster.run(for: 30_000)
        guard cluster.run(for: 300_000, until: { ClusterChecker(world: cluster.world).isAtRest }) else {
            throw Violation(.comesToRest, "the cluster does not come to rest after a cut")
        }

        let cut: Range<Int64> = began..<cluster.world.now
        perform(clients.map { $0.read() }, in: cluster)
        for client in clients {
            if let violation = client.check(during: cut, of: small) { throw violation }
        }
    }

    /// Runs until the clients that have sent a request have their responses.
    private func perform(_ clients: [CutClient], in cluster: ScriptedCluster) {
        var waiting: [CutClient] = clients
        cluster.run(for: 20_000, step: 5) {
            waiting.removeAll { $0.poll() }
            return waiting.isEmpty
        }
        for client in waiting { client.finish(with: nil) }
    }
}
