import ClusterMessages
import Coordinator
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator

@Suite struct UnreadLogTests {
    @Test func `a member whose start could not read its log says so, and leaves only after one that could`() throws {
        let cluster = try VirtualCluster.resting(4)
        for number in 0..<20 { _ = try cluster.put("key-\(number)", "value", of: 0) }
        cluster.rest()
        let (disk, segment) = (cluster.hosts[3].fileSystem, SimulatedHost.directory + "/store/segment-0000000001.log")
        cluster.crash(3)
        disk.setUnreadable(512..<1024, in: segment)
        try cluster.start(3)
        cluster.run(.seconds(10))
        let node = try #require(cluster.hosts[3].node)
        #expect(!node.reader.mayLackRecords, "the other holders have restored it")
        #expect(try cluster.problems(at: 0).map(\.message) == [DamageState.unread.explanation(of: "host-3")])

        try cluster.apply([.leave(node.id)], through: 0)
        #expect(!cluster.run(within: .seconds(30)) { node.hasLeft })
        cluster.crash(3)
        disk.setReadable(segment)
        try cluster.start(3)
        #expect(cluster.run(within: .seconds(60)) { cluster.hosts[3].node?.hasLeft == true })
    }
}
