import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Checks what anti-entropy reports against the stores of all nodes.
struct RepairChecker {
    let world: World

    private var nodes: [SingleThreadedNode] { world.hosts.compactMap(\.node) }

    /// The status that an operator would get.
    var status: RepairStatus {
        let statistics = nodes.map { ($0.id, $0.statistics(for: StatisticsRequest(wantsRepair: true))) }
        return RepairStatus(of: world.mergedRing?.members ?? [], statistics: Dictionary(statistics) { $1 })
    }

    /// Checks the digests of all partitions at all nodes.
    func checkDigests() -> Violation? {
        for host in world.hosts {
            guard let node = host.node else { continue }
            let ring = node.view.ring
            for partition in ring.partitions where node.reader.isDigestWrong(of: partition, in: ring.tokenSpace) {
                return Self.wrongDigest(of: partition, at: host)
            }
        }
        return nil
    }

    static func wrongDigest(of partition: PartitionID, at host: SimulatedHost) -> Violation {
        Violation(.digestsAreRight, "the digest of \(partition) at host \(host.index) is not that of its entries")
    }

    /// Checks the number of divergent keys at each owner, and in the whole cluster.
    func checkGauge(_ ring: HashRing) -> Violation? {
        var (total, byOwner) = (0, [String: Int]())
        for partition in ring.partitions {
            let ids = ring.ownerIDs(of: partition)
            var holders: [UInt64: (token: UInt64, nodes: Set<NodeID>)] = [:]
            for node in nodes where ids.contains(node.id) {
                for entry in node.reader.page(tokens: ring.tokens(of: partition), limit: .max).entries {
                    holders[entry.hash, default: (entry.token, [])].nodes.insert(node.id)
                }
            }
            let count = Set(holders.values.filter { $0.nodes.count < ids.count }.map(\.token)).count
            total += count
            for id in ids { byOwner[id.description, default: 0] += count }
        }
        let status = status
        let counts =
            status.members.map { ($0.name, $0.divergentKeys, byOwner[$0.id] ?? 0) }
            + [("the cluster", status.divergentKeys, total)]
        for (name, reported, actual) in counts where reported != actual {
            return Violation(.gaugeIsExact, "\(name) reports \(reported) divergent keys, but has \(actual)")
        }
        return nil
    }
}
