import Causality
import Coordinator
import Histories
import SimulatedNode
import StateMachines

/// Stops the first of three nodes as a server does, while the others get two writes of new keys in each millisecond.
final class StopScript {
    private let cluster: ScriptedCluster
    /// The number of the request for each key.
    private var requests: [Int] = []

    init(in cluster: ScriptedCluster) {
        self.cluster = cluster
    }

    /// Checks that each write has at most one dot and, unless the stop is hurried, that all succeed.
    func play(isHurried: Bool) throws(Violation) {
        let (world, host): (World, SimulatedHost) = (cluster.world, cluster.world.hosts[0])
        // Its answers have to wait for a replica, so it has writes in progress at any time.
        for other in world.hosts.dropFirst() { other.commitFactor = 10 }
        write(for: 100)
        host.node?.beginStop()
        if !isHurried { write(for: 200) }
        // The process reads nothing more, and its connections end when their last frames have arrived.
        host.busyUntil = world.now + 1000 * FaultInjector.millisecond
        write(for: 5)
        world.connections.sayFarewell(at: host)
        write(for: 20)
        world.end(host, by: .kill)
        write(for: 20)
        for (number, request) in requests.enumerated() {
            let response: KeyResponse? = cluster.response(to: request)
            if case .failed(let failure) = response, !isHurried {
                throw Violation(.stopsFailNoWrite, "write \(number) has failed: \(failure)")
            }
            if case .found(let object) = cluster.ask(.get(GetRequest(key: key(number))), of: 1),
                object.siblings.count > 1
            {
                throw Violation(.dotsUnique, "write \(number) was applied twice")
            }
        }
    }

    private func key(_ number: Int) -> ByteBuffer { ByteBuffer(string: "stop-\(number)") }

    private func write(for milliseconds: Int) {
        for _ in 0..<milliseconds {
            for host in 1...2 {
                let put = PutRequest(
                    key: key(requests.count), content: ScriptedKey.value, seeing: .seen(CausalContext()))
                requests.append(cluster.submit(.put(put), to: host))
            }
            cluster.run(for: 1, step: 1)
        }
    }
}
