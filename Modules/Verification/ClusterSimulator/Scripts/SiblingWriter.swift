import Causality
import Coordinator
import Hashing
import Histories
import SimulatedNode
import StateMachines
import Storage

/// A client that adds one sibling after another to a key, and checks that each gets a dot of its own.
final class SiblingWriter {
    let cluster: ScriptedCluster
    private let key: ByteBuffer
    private var acknowledged: [Dot] = []
    private var attempts = 0

    init(of key: String, in cluster: ScriptedCluster) {
        self.key = ByteBuffer(string: key)
        self.cluster = cluster
    }

    /// Sends one write to a host. Returns the host that has coordinated it, if it is acknowledged.
    @discardableResult
    func attempt(at host: SimulatedHost) throws(Violation) -> SimulatedHost? {
        attempts += 1
        let put = PutRequest(
            key: key, content: .value(ByteBuffer(string: "\(attempts)"), contentType: ""),
            seeing: .seen(CausalContext()))
        guard case .written(let dot, _) = cluster.ask(.put(put), of: host.index) else { return nil }
        guard !acknowledged.contains(dot) else { throw Violation(.dotsUnique, "two writes have the dot \(dot)") }
        acknowledged.append(dot)
        return cluster.world.directory.hostOfNode[dot.actor.node].map { cluster.world.hosts[$0] }
    }

    /// Writes the key for the first time, waits until all owners have it, and returns the coordinator.
    func findCoordinator() throws(Violation) -> SimulatedHost {
        guard let host = try attempt(at: cluster.world.hosts[0]) else {
            throw Violation(.goodput, "a cluster without faults does not acknowledge a write")
        }
        cluster.run(for: 100)
        return host
    }

    /// Writes until this host has coordinated a write.
    func write(coordinatedBy host: SimulatedHost) throws(Violation) {
        for _ in 0..<40 {
            if try attempt(at: host) === host { return }
            cluster.run(for: 500)
        }
        throw Violation(.goodput, "host \(host.index) does not coordinate a write")
    }

    /// Returns whether a host's own copy has all acknowledged writes.
    func isComplete(at host: SimulatedHost) -> Bool {
        let copy = try? host.node?.reader.read(token: Token(key: key).value, key: key)
        return copy.map { acknowledged.allSatisfy($0.context.contains) } ?? false
    }
}
