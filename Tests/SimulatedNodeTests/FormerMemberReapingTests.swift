import Causality
import Coordinator
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator
@testable import NodeControl
@testable import SimulatedNode

/// Four nodes with a tombstone. The last one was removed while it was cut off, and has a write that nobody else has.
@Suite struct FormerMemberReapingTests {
    private let cluster: VirtualCluster

    init() throws {
        cluster = try VirtualCluster.resting(4)
        for host in 0..<4 { cluster.deliver(.repair(.pauseReaping), to: host) }
        cluster.run(.seconds(1))
        cluster.partition([3], from: [0, 1, 2])
        cluster.run(.seconds(15))
        #expect(try cluster.put("late", "value", of: 3, RequestOptions(write: .one)).dot != nil)
        try cluster.apply([.remove(cluster.hosts[3].id)], through: 0)
        cluster.run(.seconds(15))
        _ = try cluster.ask(.put(PutRequest(key: ByteBuffer(string: "gone"), content: .tombstone)), of: 0)
        cluster.run(.seconds(1))
    }

    private func node(_ index: Int) throws -> SingleThreadedNode { try #require(cluster.hosts[index].node) }

    private func reap() {
        cluster.deliver(.repair(.reap), to: 0)
        cluster.run(.seconds(15))
    }

    /// Lets an offer of the removed node through to a member.
    private func offer() throws {
        let offer = OfferRequest(partition: PartitionID(index: 0), entries: [], epoch: .zero)
        var effects = Effects<ControlEffect>()
        try node(1).control.receive(
            .handoffRequested(.offer(offer), from: cluster.hosts[3].id, ControlCaller(connection: 0, requestID: 0)),
            at: node(1).now, into: &effects)
        cluster.run(.seconds(1))
    }

    @Test func `reaping waits for an hour at most`() {
        var watch = HandoverWatch()
        let waits = [0, 3599, 3610].map { seconds in
            let now = Instant.zero.advanced(by: .seconds(seconds))
            watch.expire(at: now)
            watch.heard(cluster.hosts[3].id, at: now) { _ in true }
            return watch.member != nil
        }
        #expect(waits == [true, true, false])
    }

    @Test func `reaping waits while a removed node is heard from`() throws {
        try offer()
        #expect(try node(1).notes.contains { $0.contains("reaping waits") })
        reap()
        #expect(try node(0).reader.generation == .first && node(1).notes.isEmpty)
        cluster.heal()
        cluster.run(.seconds(60))
        #expect(try cluster.get("late", of: 0).values == ["value"] && node(3).reader.quarantinedCount == 0)
        reap()
        #expect(try node(0).reader.generation == ReapGeneration(4))
    }

    @Test func `after a round without it, its write is quarantined, and it is not stopped`() throws {
        reap()
        cluster.heal()
        cluster.run(.seconds(60))
        let count = try node(3).reader.quarantinedCount
        #expect(try count == 1 && node(3).control.unfinishedDeparture(damagedRecords: 0, quarantinedKeys: 1) != nil)
    }

    @Test func `a removed node does not follow the generations in single steps`() throws {
        var answer = try node(0).exchange
        answer.generation = ReapGeneration(1)
        for _ in 0..<2 {
            try node(3).inbox.emit(.control(.exchangeAnswered(answer, from: cluster.hosts[0].id)))
            cluster.run(.seconds(2))
        }
        #expect(try !node(3).control.isInRing && node(3).reader.generation == .first)
    }
}
