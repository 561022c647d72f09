import Gossip
import Hashing
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator

/// Checks of a cluster that has become idle.
extension VirtualCluster {
    /// Creates a cluster of `count` nodes, which all join through the first, and waits until it is idle.
    static func resting(
        _ count: Int, seed: UInt64 = 1, partitions: Int = 32, configure: (inout WorldOptions) -> Void = { _ in }
    ) throws -> VirtualCluster {
        let cluster = try VirtualCluster(seed: seed, partitions: partitions, configure: configure)
        try cluster.add()
        for _ in 1..<max(count, 1) {
            try cluster.add(joiningThrough: 0)
        }
        cluster.rest()
        return cluster
    }

    /// Returns the hosts that own a key for the first node, in order of preference.
    func owners(of key: String) throws -> [Int] {
        let ring = try #require(hosts[0].node).view.ring
        let ids = ring.ownerIDs(of: ring.partition(of: Token(key: ByteBuffer(string: key))))
        return ids.compactMap { world.directory.hostOfNode[$0] }
    }

    /// Whether all running nodes are up, can reach each other, and have the same membership.
    var isWhole: Bool {
        let nodes = running.compactMap { hosts[$0].node }
        guard let first = nodes.first else { return false }
        return nodes.allSatisfy { node in
            node.exchange.membership.epoch == first.exchange.membership.epoch
                && node.exchange.membership[node.id]?.state == .up
                && nodes.allSatisfy { node.view.isReachable($0.id) }
        }
    }

    /// Whether, in addition, exactly the owners hold each partition, and all nodes are idle.
    var isAtRest: Bool {
        guard isWhole else { return false }
        return running.allSatisfy { index in
            guard let node = hosts[index].node else { return false }
            let ring = node.view.ring
            return node.workCount == 0 && node.reader.hintCount == 0
                && ring.partitions.allSatisfy { partition in
                    let replicas = ring.replicas(of: partition)
                    return replicas.count == replicas.ownerCount && replicas.holderCount == replicas.ownerCount
                }
        }
    }

    /// Runs until the cluster is idle, and checks that this happens in time.
    func rest(within limit: Duration = .seconds(120), sourceLocation: SourceLocation = #_sourceLocation) {
        // A node only notices the loss of a connection that it has opened. In time, it opens all of them.
        world.connections.openAll()
        // Messages in transit, such as repairs, are not part of any node's work.
        run(.seconds(1))
        let isReached = run(within: limit) { isAtRest }
        #expect(isReached, "not idle after \(limit): \(summary); seed \(seed)", sourceLocation: sourceLocation)
    }

    /// Checks that all owners of a partition have the same copies, and that other nodes have none.
    func expectOwnersAlike(sourceLocation: SourceLocation = #_sourceLocation) {
        var copies: [[UInt64: [IndexEntry]]] = []
        guard let ring = running.first.flatMap({ hosts[$0].node?.view.ring }) else { return }
        for index in running {
            var byPartition: [UInt64: [IndexEntry]] = [:]
            var from: UInt64? = 0
            while let first = from, let node = hosts[index].node {
                let page = node.reader.page(tokens: first...UInt64.max, limit: 1024)
                for entry in page.entries {
                    byPartition[UInt64(ring.partition(of: Token(value: entry.token)).index), default: []].append(entry)
                }
                from = page.next
            }
            copies.append(byPartition)
        }
        for partition in ring.partitions {
            let owners = ring.ownerIDs(of: partition)
            var expected: [[UInt64]]?
            for (place, index) in running.enumerated() {
                let found = (copies[place][UInt64(partition.index)] ?? []).map { [$0.token, $0.hash] }.sorted {
                    $0.lexicographicallyPrecedes($1)
                }
                guard owners.contains(hosts[index].id) else {
                    #expect(
                        found.isEmpty, "\(found.count) strays of \(partition) at host \(index); seed \(seed)",
                        sourceLocation: sourceLocation)
                    continue
                }
                if let expected {
                    #expect(
                        found == expected, "\(partition) differs at host \(index); seed \(seed)",
                        sourceLocation: sourceLocation)
                } else {
                    expected = found
                }
            }
        }
    }

    /// A description of the state of each node, for failure messages.
    var summary: String {
        running.map { index in
            guard let node = hosts[index].node else { return "" }
            let members = node.exchange.membership.records.map { record in
                let letter = String("\(record.effectiveState)".prefix(2))
                return "\(letter)\(record.holdings.count)" + (node.view.isReachable(record.id) ? "" : "!")
            }
            return "host \(index): members \(members), work \(node.workCount), hints \(node.reader.hintCount), "
                + "epoch \(node.exchange.membership.epoch.measure)"
        }.joined(separator: "; ")
    }
}
