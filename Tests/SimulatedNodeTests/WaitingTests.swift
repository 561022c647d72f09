import Coordinator
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator

/// Nodes that join, but wait until an operator admits them (`--join manual`).
@Suite struct WaitingTests {
    private static func owned(by id: NodeID, at index: Int, in cluster: VirtualCluster) -> Int? {
        cluster.hosts[index].node.flatMap { node in
            node.view.ring.index(of: id).map(node.view.ring.ownedCount(of:))
        }
    }

    private static func state(of id: NodeID, in cluster: VirtualCluster) -> MemberState? {
        cluster.hosts[0].node?.exchange.membership[id]?.effectiveState
    }

    @Test func `a waiting node forwards requests, owns nothing, and gets its share once it is admitted`() throws {
        let cluster = try VirtualCluster.resting(4)
        let new = try cluster.add(joiningThrough: 0, waits: true)
        let id = cluster.hosts[new].id
        cluster.run(.seconds(30))
        #expect(Self.state(of: id, in: cluster) == .waiting)
        for key in 0..<10 {
            #expect(try cluster.put("key-\(key)", "value", of: new).dot != nil)
            #expect(try cluster.get("key-\(key)", of: new, RequestOptions(read: .all)).values == ["value"])
        }
        #expect((0...new).allSatisfy { Self.owned(by: id, at: $0, in: cluster) == 0 })

        cluster.crash(new)
        try cluster.apply([.admit(id)], through: 2)
        cluster.run(.seconds(5))
        try cluster.start(new)
        cluster.rest()
        #expect(cluster.isAtRest, "\(cluster.summary)")
        #expect(Self.state(of: id, in: cluster) == .up && Self.owned(by: id, at: 1, in: cluster) ?? 0 > 0)
    }

    @Test func `a waiting node can take the place of a member`() throws {
        let cluster = try VirtualCluster.resting(4)
        let new = try cluster.add(joiningThrough: 0, waits: true)
        cluster.run(.seconds(10))
        let old = cluster.hosts[3].id
        let owned = Self.owned(by: old, at: 0, in: cluster)
        try cluster.apply([.replace(old, with: cluster.hosts[new].id, isAlive: true)], through: 1)
        cluster.run(.seconds(60))
        #expect(Self.state(of: old, in: cluster) == .left && Self.state(of: cluster.hosts[new].id, in: cluster) == .up)
        #expect(Self.owned(by: cluster.hosts[new].id, at: 0, in: cluster) == owned)
    }

    @Test func `waiting nodes that are down do not keep a member from accepting writes`() throws {
        let cluster = try VirtualCluster.resting(2)
        for _ in 0..<3 {
            let new = try cluster.add(joiningThrough: 0, waits: true)
            cluster.run(.seconds(5))
            cluster.crash(new)
        }
        cluster.run(.seconds(5))
        cluster.crash(1)
        try cluster.start(1)
        // Less than the time after which the node stops waiting for a majority.
        cluster.run(.seconds(1))
        #expect(try cluster.put("key", "value", of: 1).dot != nil)
    }
}
