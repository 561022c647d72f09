import Coordinator
import SimulatedNode
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator

/// A node gets the writes that it has missed soon after its return, however long it was away.
@Suite struct MemberReturnTests {
    /// The time after the node's start: for connections to reopen, and for the deliveries.
    private static let limit = Duration.seconds(2)

    @Test(arguments: [(2, 51), (5, 1), (5, 51), (5, 300), (20, 51), (300, 51)])
    func `a killed node has all missed writes two seconds after its return`(away: Int, hints: Int) throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.crash(2)
        cluster.run(.milliseconds(5))
        for index in 0..<hints {
            #expect(try cluster.put("key-\(index)", "new", of: index % 2).dot != nil)
        }
        cluster.run(.seconds(away))
        #expect(hintCount(of: cluster) >= hints)
        try cluster.start(2)
        #expect(cluster.run(within: Self.limit) { self.hintCount(of: cluster) == 0 }, "\(cluster.summary)")
    }

    @Test(arguments: [5, 20, 300])
    func `an isolated node has all missed writes two seconds after the partition heals`(away: Int) throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.partition([2], from: [0, 1])
        cluster.run(.nanoseconds(Connections.keepaliveTime) + .seconds(1))
        for index in 0..<51 {
            #expect(try cluster.put("key-\(index)", "new", of: index % 2).dot != nil)
        }
        cluster.run(.seconds(away))
        #expect(hintCount(of: cluster) >= 51)
        cluster.heal()
        #expect(cluster.run(within: Self.limit) { self.hintCount(of: cluster) == 0 }, "\(cluster.summary)")
    }

    private func hintCount(of cluster: VirtualCluster) -> Int {
        cluster.running.reduce(0) { $0 + (cluster.hosts[$1].node?.reader.hintCount ?? 0) }
    }
}
