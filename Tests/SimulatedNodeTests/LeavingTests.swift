import Coordinator
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator
@testable import NodeControl
@testable import SimulatedNode

/// Members that leave. `toystore-sim` lets them leave under load and faults.
@Suite struct LeavingTests {
    private static func state(of id: NodeID, at index: Int, in cluster: VirtualCluster) -> MemberState? {
        cluster.hosts[index].node?.exchange.membership[id]?.effectiveState
    }

    @Test func `a member leaves once the others have its data`() throws {
        let cluster = try VirtualCluster.resting(4)
        for key in 0..<20 {
            #expect(try cluster.put("key-\(key)", "value", of: 3).dot != nil)
        }
        let id = cluster.hosts[3].id
        try cluster.apply([.leave(id)], through: 0)
        cluster.run(.seconds(30))
        let node = try #require(cluster.hosts[3].node)
        #expect(node.hasLeft && node.reader.hintCount == 0)
        for index in 0..<4 {
            #expect(Self.state(of: id, at: index, in: cluster) == .left)
        }
        cluster.crash(3)
        for key in 0..<20 {
            #expect(try cluster.get("key-\(key)", of: key % 3, RequestOptions(read: .all)).values == ["value"])
        }
    }

    @Test func `a member waits for owners that are down, and can stay until it has left`() throws {
        let cluster = try VirtualCluster.resting(5)
        #expect(try cluster.put("key", "value", of: 3).dot != nil)
        let id = cluster.hosts[3].id
        cluster.crash(1)
        try cluster.apply([.leave(id)], through: 0)
        cluster.run(.seconds(60))
        #expect(cluster.hosts[3].node?.hasLeft == false && Self.state(of: id, at: 3, in: cluster) == .leaving)
        try cluster.apply([.stay(id)], through: 2)
        cluster.run(.seconds(5))
        #expect(Self.state(of: id, at: 3, in: cluster) == .up)
        try cluster.start(1)
        cluster.rest()
        #expect(cluster.isAtRest, "\(cluster.summary)")
    }

    @Test func `a member keeps partitions while its disk fails to read writes that only it has, and says so`() throws {
        let cluster = try VirtualCluster.resting(4)
        cluster.partition([3], from: [0, 1, 2])
        cluster.run(.seconds(15))
        for key in 0..<10 {
            #expect(try cluster.put("key-\(key)", "value", of: 3, RequestOptions(write: .one)).dot != nil)
        }
        let (id, disk) = (cluster.hosts[3].id, cluster.hosts[3].fileSystem)
        disk.setFaults { $0.operation == .read ? .error(code: FileSystemFault.inputOutputCode) : nil }
        cluster.heal()
        try cluster.apply([.leave(id)], through: 0)
        cluster.run(.seconds(60))
        #expect(cluster.hosts[0].node?.exchange.membership[id]?.holdings.isEmpty == false)
        let reason = cluster.hosts[3].node?.control.unfinishedDeparture(damagedRecords: 0)
        #expect(reason?.contains("its disk fails to read") == true)
        disk.setFaults(nil)
        #expect(cluster.run(within: .seconds(90)) { cluster.hosts[3].node?.hasLeft == true })
        cluster.crash(3)
        for key in 0..<10 {
            #expect(try cluster.get("key-\(key)", of: 0).values == ["value"])
        }
    }

    @Test func `a member cannot be stopped before others know that it has left`() throws {
        let cluster = try VirtualCluster.resting(3)
        let index = try cluster.add(joiningThrough: 0, waits: true)
        cluster.run(.seconds(5))
        cluster.partition([index], from: [0, 1, 2])
        let id = cluster.hosts[index].id
        try cluster.apply([.leave(id)], through: index)
        cluster.run(.seconds(10))
        #expect(Self.state(of: id, at: index, in: cluster) == .left && cluster.hosts[index].node?.hasLeft == false)
        cluster.heal()
        #expect(cluster.run(within: .seconds(30)) { cluster.hosts[index].node?.hasLeft == true })
        #expect((0..<3).count { Self.state(of: id, at: $0, in: cluster) == .left } >= 2)
    }

    @Test func `a member that has left cannot stay`() throws {
        let cluster = try VirtualCluster.resting(4)
        let id = cluster.hosts[3].id
        try cluster.apply([.leave(id)], through: 0)
        cluster.run(.seconds(30))
        #expect(throws: MembershipPlan.Failure.notAMember(.stay(id))) {
            try cluster.hosts[0].node?.plan([.stay(id)])
        }
    }
}
