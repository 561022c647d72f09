import Coordinator
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator

/// Members that are removed without an operator. `toystore-sim` evicts them under load and faults.
@Suite struct EvictionTests {
    /// A cluster with a letter for the zone of each member.
    private func cluster(_ zones: String) throws -> VirtualCluster {
        let cluster = try VirtualCluster.resting(zones.count) { $0.evictAfter = .seconds(30) }
        try cluster.apply(zip(cluster.hosts, zones).map { .setZone($0.id, "\($1)") }, through: 0)
        cluster.rest()
        return cluster
    }

    /// The hosts that any running node has removed.
    private func removed(_ cluster: VirtualCluster) -> [Int] {
        cluster.hosts.indices.filter { index in
            cluster.hosts.contains { $0.node?.exchange.membership[cluster.hosts[index].id]?.effectiveState == .removed }
        }
    }

    @Test func `a member is removed after an uninterrupted absence, and its copies are restored`() throws {
        let cluster = try cluster("aaaa")
        #expect(try cluster.put("key", "value", of: 3).dot != nil)
        for _ in 0..<3 {
            if cluster.hosts[3].node == nil { try cluster.start(3) }
            cluster.run(.seconds(3))
            cluster.crash(3)
            cluster.run(.seconds(30))
            #expect(removed(cluster).isEmpty)
        }
        cluster.run(.seconds(30))
        #expect(removed(cluster) == [3])
        cluster.rest()
        cluster.expectOwnersAlike()
        #expect(try cluster.get("key", of: 0, RequestOptions(read: .all)).values == ["value"])
    }

    @Test(arguments: [0, 3])
    func `the longest setting counts, until its member restarts with a shorter one`(factor: Int) throws {
        let cluster = try cluster("aaaaa")
        func restart(with factor: Int) throws {
            cluster.crash(0)
            cluster.hosts[0].evictionFactor = factor
            try cluster.start(0)
        }
        try restart(with: factor)
        cluster.rest()
        cluster.crash(3)
        cluster.run(.seconds(80))
        #expect(removed(cluster).isEmpty)
        if factor == 0 { try restart(with: 1) }
        cluster.run(.seconds(factor == 0 ? 15 : 40))
        #expect(removed(cluster) == [3])
    }

    @Test func `a member that others can reach is not removed`() throws {
        let cluster = try cluster("aaaa")
        cluster.partition([0], from: [3])
        cluster.run(.seconds(90))
        #expect(cluster.hosts[0].node?.view.isReachable(cluster.hosts[3].id) == false && removed(cluster).isEmpty)
    }

    @Test func `a member that is cut off removes nobody, and hands over its writes when it returns`() throws {
        let cluster = try cluster("aaaa")
        cluster.partition([3], from: [0, 1, 2])
        cluster.run(.seconds(90))
        #expect(try cluster.ask(VirtualCluster.write("key", "value", RequestOptions(write: .one)), of: 3).dot != nil)
        cluster.heal()
        cluster.run(.seconds(60))
        #expect(removed(cluster) == [3] && cluster.hosts[3].node?.notes.first?.hasSuffix("was removed") == true)
        #expect(try cluster.get("key", of: 0).values == ["value"])
    }

    @Test(arguments: [
        ("aaa", [2], EvictionObstacle.Reason.fewerCopies), ("aaaaa", [3, 4], .acknowledgedWrites),
        ("aabcc", [3, 4], .fewerZones),
    ])
    func `an operator decides if a removal has a risk`(zones: String, down: [Int], reason: EvictionObstacle.Reason)
        throws
    {
        let cluster = try cluster(zones)
        for index in down {
            cluster.crash(index)
            cluster.run(.seconds(15))
        }
        cluster.run(.seconds(70))
        #expect(removed(cluster).isEmpty)
        var obstacles: [EvictionObstacle] = []
        for case (0, .control(.notEvicted(let obstacle))) in cluster.observations {
            obstacles.append(obstacle)
        }
        #expect(obstacles.map(\.reason) == down.map { _ in reason }, "reported once for each member")
        #expect(cluster.hosts[0].node?.notes.last == obstacles.last?.description)
        for index in down {
            try cluster.start(index)
        }
        cluster.run(.seconds(5))
        #expect(removed(cluster).isEmpty && cluster.hosts[0].node?.notes.last != obstacles.last?.description)
    }
}
