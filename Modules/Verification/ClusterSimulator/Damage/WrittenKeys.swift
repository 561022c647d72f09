import Causality
import Coordinator
import Hashing
import Histories
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The new keys that a drill has written with success.
final class WrittenKeys {
    private let cluster: ScriptedCluster
    private var attemptCount: Int = 0
    private(set) var keys: [ByteBuffer] = []

    init(in cluster: ScriptedCluster) {
        self.cluster = cluster
    }

    /// Sends writes to the running nodes in turn, all at once, and waits up to some milliseconds for their answers.
    func write(_ count: Int, _ options: RequestOptions, within milliseconds: Int64 = 10_000) {
        let running: [Int] = cluster.world.running
        let sent: [(key: ByteBuffer, number: Int)] = (attemptCount..<attemptCount + count).map { attempt in
            let key: ByteBuffer = ByteBuffer(string: "written-\(attempt)")
            let put = PutRequest(key: key, content: ScriptedKey.value, options: options)
            return (key, cluster.submit(.put(put), to: running[attempt % running.count]))
        }
        attemptCount += count
        cluster.run(for: milliseconds, step: 2) { sent.allSatisfy { cluster.responses[$0.number] != nil } }
        for (key, number) in sent { if case .written = cluster.responses[number] { keys.append(key) } }
    }

    /// Returns the first of some keys that one of its owners lacks, with that owner.
    func firstGap(among keys: [ByteBuffer]) -> String? {
        for key in keys {
            for node in cluster.nodes {
                let (ring, token): (HashRing, Token) = (node.view.ring, node.view.ring.tokenSpace.token(of: key))
                guard ring.ownerIDs(of: ring.partition(of: token)).contains(node.id),
                    (try? node.reader.intact(token: token.value, key: key)) == nil
                else { continue }
                return "\(node.exchange.membership[node.id]?.name ?? "") lacks \(String(buffer: key))"
            }
        }
        return nil
    }
}
