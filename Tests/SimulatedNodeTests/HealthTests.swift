import Causality
import Coordinator
import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing

@testable import ClusterMessages
@testable import ClusterSimulator
@testable import NodeControl
@testable import SimulatedNode

extension VirtualCluster {
    func problems(at index: Int) throws -> [HealthProblem] { try #require(try status(at: index).problems) }

    /// Returns the status of a node, which asks the members that it can reach.
    func status(at index: Int, amending amend: (inout NodeStatistics) -> Void = { _ in }) throws -> ClusterStatus {
        let asking = try #require(hosts[index].node)
        var statistics: [NodeID: NodeStatistics] = [:]
        for host in hosts where host.index == index || asking.view.isReachable(host.id) {
            guard let node = host.node else { continue }
            var own = node.statistics(for: StatisticsRequest())
            own.problems = node.control.problems(of: node.reader, acceptsWrites: true, failure: host.failure)
            amend(&own)
            var bytes = ByteBuffer()
            own.encode(into: &bytes)
            statistics[host.id] = try NodeStatistics(decoding: &bytes)
        }
        return asking.control.status(from: statistics, at: now)
    }
}

/// What the members report to the check of health.
@Suite struct HealthTests {
    private func kinds(at index: Int, in cluster: VirtualCluster) throws -> [String] {
        try cluster.problems(at: index).map(\.kind)
    }

    @Test func `only the node that is cut off has no quorum, and all are healthy afterwards`() throws {
        let cluster = try VirtualCluster.resting(3)
        #expect(try kinds(at: 0, in: cluster) == [])
        cluster.partition([2], from: [0, 1])
        cluster.run(.seconds(15))
        #expect(try kinds(at: 0, in: cluster) == ["unreachable"])
        #expect(try kinds(at: 2, in: cluster) == ["quorum", "unreachable"])
        cluster.heal()
        cluster.rest()
        #expect(try kinds(at: 2, in: cluster) == [])
    }

    @Test func `a node that reaches all members knows that two of them cannot reach each other`() throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.partition([1], from: [2])
        cluster.run(.seconds(15))
        #expect(
            try cluster.problems(at: 0).map(\.message) == [
                "host-1 cannot reach host-2: check the network between them",
                "host-2 cannot reach host-1: check the network between them",
            ])
    }

    @Test func `a leave that waits for a member that is down is stuck`() throws {
        let cluster = try VirtualCluster.resting(5)
        cluster.crash(1)
        try cluster.apply([.leave(cluster.hosts[3].id)], through: 0)
        cluster.run(.seconds(30))
        let stuck = try cluster.problems(at: 0).filter { $0.kind == "stuck" }.map(\.message)
        #expect(stuck.contains { $0.hasPrefix("host-3 cannot finish leaving") && $0.hasSuffix("start or remove it") })
    }

    @Test func `paused reaping is a problem once tombstones wait`() throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.deliver(.repair(.pauseReaping), to: 0)
        cluster.run(.seconds(1))
        #expect(try kinds(at: 0, in: cluster) == [])
        _ = try cluster.ask(.put(PutRequest(key: ByteBuffer(string: "gone"), content: .tombstone)), of: 0)
        cluster.run(.seconds(1))
        #expect(try kinds(at: 0, in: cluster) == ["reaping", "reaping", "reaping"])
    }

    @Test func `rounds that a reachable member keeps blocking are a problem, until they succeed`() throws {
        let cluster = try VirtualCluster.resting(3) { $0.reaping.period = .seconds(5) }
        _ = try cluster.ask(.put(PutRequest(key: ByteBuffer(string: "gone"), content: .tombstone)), of: 0)
        cluster.run(.milliseconds(100))
        // The first owner leads the rounds.
        let blocker = cluster.hosts[try cluster.owners(of: "gone")[2]]
        blocker.isDiskStuck = true
        cluster.run(.seconds(45))
        #expect(try kinds(at: 0, in: cluster) == ["unready"])
        cluster.run(.seconds(60))
        let problems = try cluster.problems(at: 0).filter { $0.kind != "unready" }
        let reason = "reap nothing because of host-\(blocker.index)"
        #expect(!problems.isEmpty && problems.allSatisfy { $0.message.contains(reason) })
        blocker.isDiskStuck = false
        cluster.run(.seconds(60))
        #expect(try kinds(at: 0, in: cluster) == [])
    }

    @Test func `a disk that is full or hangs is a problem of its member`() throws {
        let node = try #require(try VirtualCluster.resting(1).hosts[0].node)
        let full = node.control.problems(of: node.reader, acceptsWrites: true, failure: .full)
        let hanging = node.control.problems(of: node.reader, acceptsWrites: true, failure: nil, isDiskHanging: true)
        #expect((full + hanging).map(\.kind) == ["storage", "storage"])
    }

    @Test func `reaping has stalled if its rounds have been blocked for four periods, and have removed nothing`() {
        var watch = ReapingWatch(period: .seconds(20))
        let steps = [(0, true, 0), (79, true, 0), (80, true, 0), (81, true, 5), (161, true, 5), (162, false, 5)]
        let verdicts = steps.map { seconds, isBlocked, count in
            watch.note(isBlocked: isBlocked, reapedCount: count, at: Instant.zero.advanced(by: .seconds(seconds)))
            return watch.isStalled
        }
        #expect(verdicts == [false, false, true, false, true, false])
    }

    @Test(arguments: [false, true])
    func `two sides that have removed each other say so, until one is stopped`(restarts: Bool) throws {
        let cluster = try VirtualCluster.resting(4)
        let ids = cluster.hosts.map(\.id)
        cluster.partition([0, 1], from: [2, 3])
        cluster.run(.seconds(15))
        try cluster.apply([.remove(ids[2]), .remove(ids[3])], through: 0, accepting: [.fewerCopies])
        try cluster.apply([.remove(ids[0]), .remove(ids[1])], through: 2, accepting: [.fewerCopies])
        cluster.run(.seconds(30))
        for index in 0..<4 where restarts {
            try cluster.stop(index)
            try cluster.start(index)
        }
        cluster.run(.seconds(10))
        #expect(try kinds(at: 0, in: cluster) == [] && kinds(at: 2, in: cluster) == [])
        cluster.heal()
        cluster.run(.seconds(30))
        for (index, others) in [(0, "host-2, host-3"), (3, "host-0, host-1")] {
            let problems = try cluster.problems(at: index)
            #expect(problems.map(\.kind) == ["split"] && problems.allSatisfy { $0.message.contains(others) })
            #expect(try cluster.put("key", "value", of: index).dot != nil)
        }
        try cluster.stop(2)
        try cluster.stop(3)
        cluster.run(.seconds(15))
        #expect(try kinds(at: 0, in: cluster) == [])
    }

    @Test func `a replayed acknowledgement of a removed node is never taken for a split`() throws {
        let cluster = try VirtualCluster.resting(4)
        var recorded: ByteBuffer?
        cluster.onEffects = { host, effects in
            for case .send(let bytes, _) in effects where host == 3 {
                var rest = bytes
                if case .acknowledgement = (try? GossipDatagram(decoding: &rest))?.message { recorded = bytes }
            }
        }
        cluster.run(.seconds(10))
        try cluster.stop(3)
        cluster.run(.seconds(15))
        try cluster.apply([.remove(cluster.hosts[3].id)], through: 0)
        for _ in 0..<20 {
            cluster.deliver(.datagram(try #require(recorded), from: cluster.hosts[3].address), to: 0)
            cluster.run(.seconds(1))
        }
        #expect(try !kinds(at: 0, in: cluster).contains("split"))
    }

    @Test func `a removed node that learns of its removal is never taken for a split`() throws {
        let cluster = try VirtualCluster.resting(4)
        cluster.partition([3], from: [0, 1, 2])
        cluster.run(.seconds(15))
        try cluster.apply([.remove(cluster.hosts[3].id)], through: 0)
        cluster.run(.seconds(15))
        cluster.heal()
        for _ in 0..<40 {
            cluster.run(.seconds(1))
            #expect(try !kinds(at: 0, in: cluster).contains("split"))
        }
        #expect(cluster.hosts[3].node?.control.isInRing == false)
    }
}
