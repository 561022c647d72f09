import Coordinator
import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator

/// Clusters with few members or zones, and what their status says.
@Suite struct ClusterShapeTests {
    @Test func `a cluster grows from one member to five, and shrinks to one again`() throws {
        let cluster = try VirtualCluster.resting(1)
        let notes = [
            1: ["1 copy of each key: 2 more members are needed for 3"],
            2: ["2 copies of each key: 1 more member is needed for 3"],
        ]
        var keys = 0
        func check() throws {
            cluster.rest()
            for _ in 0..<3 {
                #expect(try cluster.put("\(keys)", "value", of: cluster.running[0]).dot != nil)
                keys += 1
            }
            for key in 0..<keys {
                #expect(
                    try cluster.get("\(key)", of: cluster.running[0], RequestOptions(read: .all)).values == ["value"])
            }
            #expect(cluster.hosts.last?.node?.notes == notes[cluster.running.count, default: []])
        }
        try check()
        for _ in 1..<5 {
            try cluster.add(joiningThrough: 0)
            try check()
        }
        for index in 0..<4 {
            try cluster.apply([.leave(cluster.hosts[index].id)], through: 4, accepting: index < 2 ? [] : [.fewerCopies])
            #expect(cluster.run(within: .seconds(60)) { cluster.hosts[index].node?.hasLeft == true })
            cluster.run(.seconds(1))
            cluster.crash(index)
            try check()
        }
    }

    @Test func `with one of three zones down, strict requests succeed for every key`() throws {
        let cluster = try VirtualCluster.resting(6)
        try cluster.apply((0..<6).map { .setZone(cluster.hosts[$0].id, "\($0 % 2)") }, through: 0)
        cluster.rest()
        #expect(
            cluster.hosts[0].node?.notes == [
                "the 3 copies of each key are in 2 zones, so several can fail together: 1 more zone is needed"
            ])
        try cluster.apply((4..<6).map { .setZone(cluster.hosts[$0].id, "2") }, through: 0)
        cluster.rest()
        cluster.crash(4)
        cluster.crash(5)
        cluster.run(.seconds(10))
        #expect(cluster.hosts[0].node?.notes == [] && cluster.hosts[0].node?.view.hasQuorum == true)
        let strict = RequestOptions(sloppy: false)
        for key in 0..<100 {
            #expect(try cluster.ask(VirtualCluster.write("\(key)", "value", strict), of: key % 4).dot != nil)
            #expect(try cluster.get("\(key)", of: (key + 1) % 4, strict).values == ["value"])
        }
    }

    @Test(arguments: 0..<3)
    func `with two of four members down, every key stays writable during a change`(kind: Int) throws {
        let cluster = try VirtualCluster.resting(4)
        cluster.crash(2)
        cluster.crash(3)
        cluster.run(.seconds(5))
        let changes: [MembershipChange] = [
            .leave(cluster.hosts[1].id), .remove(cluster.hosts[2].id), .setWeight(cluster.hosts[1].id, 10),
        ]
        try cluster.apply([changes[kind]], through: 0)
        cluster.run(.seconds(5))
        for key in 0..<40 {
            #expect(try cluster.put("\(key)", "value", of: key % 2).failure == nil)
        }
    }

    @Test func `of two members that leave on two sides of a partition, one stays, and all nodes say why`() throws {
        let cluster = try VirtualCluster.resting(4)
        cluster.partition([0, 1], from: [2, 3])
        try cluster.apply([.leave(cluster.hosts[1].id)], through: 0)
        try cluster.apply([.leave(cluster.hosts[3].id)], through: 2)
        cluster.run(.seconds(10))
        cluster.heal()
        cluster.run(.seconds(60))
        #expect(cluster.hosts.count { $0.node?.hasLeft == true } == 1)
        let notes = try #require(cluster.hosts[0].node?.notes)
        #expect(notes.count == 1 && notes[0].hasPrefix("the departure of") && cluster.hosts[2].node?.notes == notes)
    }

    @Test func `a running node whose record the others have dropped knows that it was removed`() throws {
        let cluster = try VirtualCluster.resting(4)
        var exchange = try #require(cluster.hosts[0].node?.exchange)
        let id = cluster.hosts[3].id
        exchange.membership.apply(.remove(id))
        for number in 1...130 as ClosedRange<UInt64> {
            let other = NodeID(high: 0, low: number)
            exchange.membership.enroll(Member(id: other, name: "", host: "gone", port: 1, holdings: .none(of: 32)))
            exchange.membership.apply(.remove(other))
        }
        cluster.announce(exchange, to: 0)
        cluster.run(.seconds(10))
        #expect(cluster.hosts[3].node?.exchange.membership[id]?.effectiveState == .removed)
        #expect(cluster.hosts[..<3].allSatisfy { $0.node?.exchange.membership[id] == nil })
    }
}
