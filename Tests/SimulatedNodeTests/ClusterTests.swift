import Causality
import Coordinator
import Gossip
import Hashing
import NodeControl
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage
import TableEngine
import Testing

@testable import ClusterSimulator

@Suite struct ClusterTests {
    private static let strict = RequestOptions(sloppy: false)

    // MARK: - New clusters

    @Test func `a single node reads, writes and deletes`() throws {
        let cluster = try VirtualCluster.resting(1)
        #expect(try cluster.get("a", of: 0) == .absent)
        let put = try cluster.put("a", "1", of: 0)
        #expect(put.dot != nil)
        #expect(try cluster.get("a", of: 0).values == ["1"])
        let delete = PutRequest(key: ByteBuffer(string: "a"), content: .tombstone)
        #expect(try cluster.ask(.put(delete), of: 0).dot != nil)
        let gone = try cluster.get("a", of: 0)
        #expect(gone.values == [] && gone != .absent, "the tombstone is returned")
    }

    @Test(arguments: [2, 3, 5])
    func `nodes that join get their share of the partitions, and each serves every key`(count: Int) throws {
        let cluster = try VirtualCluster.resting(count)
        for index in 0..<40 {
            #expect(try cluster.put("key-\(index)", "\(index)", of: index % count).dot != nil)
        }
        for index in 0..<40 {
            for host in 0..<count {
                #expect(try cluster.get("key-\(index)", of: host).values == ["\(index)"])
                #expect(try cluster.get("absent-\(index)", of: host) == .absent)
            }
        }
        cluster.rest()
        cluster.expectOwnersAlike()
    }

    @Test func `after two nodes have joined a single one, all owners have its data`() throws {
        let cluster = try VirtualCluster.resting(1)
        for index in 0..<200 {
            #expect(try cluster.put("key-\(index)", "\(index)", of: 0).dot != nil)
        }
        try cluster.add(joiningThrough: 0)
        try cluster.add(joiningThrough: 0)
        cluster.rest()
        cluster.expectOwnersAlike()
        for index in 0..<200 {
            #expect(try cluster.get("key-\(index)", of: 2, RequestOptions(read: .all)).values == ["\(index)"])
        }
    }

    /// In the first Toystore, a failed node that several peers added again was in the ring twice.
    @Test func `a node that is announced a hundred times is still one member`() throws {
        let cluster = try VirtualCluster.resting(3)
        let before = try #require(cluster.hosts[0].node?.exchange)
        for _ in 0..<100 {
            for host in 0..<3 {
                cluster.announce(before, to: host)
            }
        }
        cluster.run(.seconds(5))
        for host in 0..<3 {
            let node = try #require(cluster.hosts[host].node)
            #expect(node.exchange == before)
            #expect(node.view.ring.members.count == 3)
        }
    }

    // MARK: - Failures

    @Test func `if one of two nodes is dead, reads and writes of one replica succeed, and a quorum fails at once`()
        throws
    {
        let cluster = try VirtualCluster.resting(2)
        #expect(try cluster.put("a", "1", of: 0).dot != nil)
        cluster.crash(1)
        cluster.run(.milliseconds(10))
        let began = cluster.now
        let refused = try cluster.put("a", "2", of: 0)
        guard case .unavailable(2, 1, let missing, .notApplied)? = refused.failure else {
            Issue.record("\(refused)")
            return
        }
        #expect(missing == [MissingMember(id: cluster.hosts[1].id, name: "host-1")])
        #expect(cluster.now == began, "at once")
        #expect(try cluster.get("a", of: 0, RequestOptions(read: .one)).values == ["1"])
        #expect(try cluster.put("a", "3", of: 0, RequestOptions(write: .one)).dot != nil)
    }

    @Test(arguments: [[1], [1, 2], [0, 4]])
    func `a cluster of five nodes survives the loss of any one or two`(dead: [Int]) throws {
        let cluster = try VirtualCluster.resting(5)
        for index in 0..<40 {
            #expect(try cluster.put("key-\(index)", "old", of: index % 5).dot != nil)
        }
        for host in dead {
            cluster.crash(host)
        }
        // There is no pause, so the first requests find the dead nodes.
        for index in 0..<40 {
            let host = cluster.running[index % cluster.running.count]
            #expect(try cluster.get("key-\(index)", of: host).values == ["old"])
            let written = try cluster.put("key-\(index)", "new", of: host)
            if written.dot == nil {
                // The write was forwarded to a coordinator that was not known to be dead. A retry succeeds.
                #expect(written.failure?.outcome == .unknown)
                #expect(try cluster.put("key-\(index)", "new", of: host).dot != nil)
            }
        }
        cluster.run(.seconds(30))
        for index in 0..<40 {
            for host in cluster.running {
                #expect(try cluster.get("key-\(index)", of: host).values == ["new"])
            }
        }
    }

    @Test func `with one of five nodes dead, reads of absent keys succeed; with two, they succeed or fail quickly`()
        throws
    {
        let cluster = try VirtualCluster.resting(5)
        cluster.crash(1)
        cluster.run(.seconds(1))
        for index in 0..<30 {
            #expect(try cluster.get("absent-\(index)", of: 0) == .absent)
        }
        cluster.crash(2)
        cluster.run(.seconds(1))
        for index in 0..<30 {
            let began = cluster.now
            let answer = try cluster.get("absent-\(index)", of: 0)
            if answer != .absent {
                guard case .unavailable(2, 1, _, _)? = answer.failure else {
                    Issue.record("\(answer)")
                    return
                }
            }
            #expect(began.duration(to: cluster.now) < .milliseconds(400))
        }
    }

    @Test func `if no majority can be reached, requests fail at once`() throws {
        let cluster = try VirtualCluster.resting(3)
        #expect(try cluster.put("a", "1", of: 0).dot != nil)
        cluster.partition([0], from: [1, 2])
        cluster.run(.seconds(30))
        let began = cluster.now
        for request in [
            VirtualCluster.write("a", "2"), .get(GetRequest(key: ByteBuffer(string: "a"))),
            VirtualCluster.write("a", "2", Self.strict),
        ] {
            guard case .unavailable(2, 1, let missing, .notApplied)? = try cluster.ask(request, of: 0).failure else {
                Issue.record("one of three nodes served \(request)")
                return
            }
            #expect(
                Set(missing.map(\.id)).isSubset(of: [cluster.hosts[1].id, cluster.hosts[2].id]) && !missing.isEmpty)
        }
        #expect(cluster.now == began)
    }

    @Test func `during an undetected network partition, requests fail by their deadline`() throws {
        let cluster = try VirtualCluster.resting(3)
        cluster.partition([0], from: [1, 2])
        for index in 0..<10 {
            let key = "key-\(index)"
            let began = cluster.now
            let options = RequestOptions(timeout: 1_000_000_000)
            let put = try cluster.put(key, "1", of: 0, seeing: .everythingHere, options)
            #expect(put.failure != nil)
            #expect(began.duration(to: cluster.now) <= .seconds(1))
        }
    }

    // MARK: - Recovery

    @Test func `a node that restarts gets the writes that it has missed, and serves requests again`() throws {
        let cluster = try VirtualCluster.resting(4)
        for index in 0..<40 {
            #expect(try cluster.put("key-\(index)", "old", of: index % 4).dot != nil)
        }
        cluster.crash(2)
        cluster.run(.milliseconds(5))
        for index in 0..<60 {
            #expect(try cluster.put("key-\(index)", "new", of: [0, 1, 3][index % 3]).dot != nil)
        }
        cluster.run(.seconds(20))
        try cluster.start(2)
        cluster.rest()
        cluster.expectOwnersAlike()
        for index in 0..<60 {
            #expect(try cluster.get("key-\(index)", of: 2).values == ["new"])
            #expect(try cluster.put("key-\(index)", "newer", of: 2).dot != nil)
        }
        cluster.rest()
        cluster.expectOwnersAlike()
    }

    @Test(arguments: [1, 2] as [UInt64])
    func `after all three nodes lose power under load, no acknowledged write is missing`(seed: UInt64) throws {
        let cluster = try VirtualCluster.resting(3, seed: seed)
        var load = Workload(clients: 6, seed: seed)
        for _ in 0..<3 {
            load.run(on: cluster, for: .milliseconds(400))
            for host in 0..<3 {
                cluster.crash(host)
            }
            cluster.run(.seconds(1))
            for host in 0..<3 {
                try cluster.start(host)
            }
            #expect(cluster.run(within: .seconds(60)) { cluster.isWhole })
        }
        load.finish(on: cluster)
        cluster.rest()
        #expect(load.acknowledged > 50)
        try load.expectNothingLost(on: cluster)
        cluster.rest()
        cluster.expectOwnersAlike()
    }

    @Test(arguments: [4] as [UInt64])
    func `if the nodes crash one after the other under load, no acknowledged write is lost`(seed: UInt64) throws {
        let cluster = try VirtualCluster.resting(4, seed: seed)
        var load = Workload(clients: 6, seed: seed)
        for host in 0..<4 {
            load.run(on: cluster, for: .milliseconds(300))
            cluster.crash(host)
            load.run(on: cluster, for: .milliseconds(600))
            try cluster.start(host)
            load.run(on: cluster, for: .seconds(2))
        }
        load.finish(on: cluster)
        cluster.rest()
        #expect(load.acknowledged > 100)
        try load.expectNothingLost(on: cluster)
        cluster.rest()
        cluster.expectOwnersAlike()
    }

    // MARK: - Growth

    @Test(arguments: [6, 7] as [UInt64])
    func `if a fourth node joins under load, partitions move as planned and no write is lost`(seed: UInt64) throws {
        let cluster = try VirtualCluster.resting(3, seed: seed)
        var load = Workload(clients: 6, seed: seed)
        load.run(on: cluster, for: .milliseconds(500))
        let before = try #require(cluster.hosts[0].node?.view.ring)
        let joining = try cluster.add(joiningThrough: 0)
        let membership = try #require(cluster.hosts[joining].node?.exchange.membership)
        let planned = try #require(RingPlan(from: before, to: HashRing(membership, configuration: cluster.ring)))
        load.run(on: cluster, for: .seconds(4))
        load.finish(on: cluster)
        cluster.rest()
        let after = try #require(cluster.hosts[0].node?.view.ring)
        let plan = try #require(RingPlan(from: before, to: after))
        #expect(plan == planned)
        #expect(plan.balances.first { $0.id == cluster.hosts[joining].id }?.after ?? 0 > 0)
        #expect(load.acknowledged > 100)
        #expect(load.failures.isEmpty, "\(load.failures.prefix(3))")
        try load.expectNothingLost(on: cluster)
        cluster.rest()
        cluster.expectOwnersAlike()
    }

    @Test func `a cluster balances its tables once an operator has committed that, and goes on doing so`() throws {
        let cluster = try VirtualCluster.resting(5, seed: 3)
        let node = try #require(cluster.hosts[1].node)
        #expect(!node.exchange.membership.balancesTables)
        let plan = try #require(node.planForTables)
        try #require(!plan.moves.isEmpty)
        var load = Workload(clients: 4, seed: 3)
        load.run(on: cluster, for: .milliseconds(300))
        _ = cluster.commit(PlanCommit(try PlanToken(text: plan.token.text)), through: 0)
        load.run(on: cluster, for: .seconds(2))
        load.finish(on: cluster)
        cluster.crash(0)
        try cluster.start(0)
        cluster.rest()
        #expect(cluster.hosts.allSatisfy { $0.node?.exchange.membership.balancesTables == true })
        #expect(node.planForTables?.moves == [])
        #expect(node.view.ring.members.allSatisfy { $0.supports(.choiceOfBalancedTables) })
        try load.expectNothingLost(on: cluster)
    }

    @Test func `the ring knows where the shards of tables are`() {
        let tokens = (0..<64).map { Token(key: GroupKeys.standard.head(of: TableGroup.shard($0).name)).value }
        #expect(tokens.map { $0 >> 48 } == ShardPlacement.places.map { $0 >> 48 })
    }

    @Test func `a node whose weight is too low for any partition is up, and serves requests`() throws {
        // The seed decides the identities. With a few of them, even this weight gets a partition.
        let cluster = try VirtualCluster.resting(3, seed: 2, partitions: 16)
        let light = try cluster.add(joiningThrough: 0, weight: 1)
        cluster.rest()
        let node = try #require(cluster.hosts[light].node)
        let index = try #require(node.view.ring.index(of: node.id))
        #expect(node.view.ring.ownedCount(of: index) == 0)
        for host in 0..<4 {
            #expect(cluster.hosts[host].node?.exchange.membership[node.id]?.effectiveState == .up)
        }
        #expect(try cluster.put("a", "1", of: light).dot != nil)
        #expect(try cluster.get("a", of: light).values == ["1"])
    }

    @Test func `two nodes can join at once, although datagrams are lost and another node loses power`() throws {
        let cluster = try VirtualCluster(seed: 9, datagramLoss: 0.1)
        try cluster.add()
        var load = Workload(clients: 4, seed: 9)
        load.run(on: cluster, for: .milliseconds(500))
        try cluster.add(joiningThrough: 0)
        try cluster.add(joiningThrough: 0)
        load.run(on: cluster, for: .milliseconds(100))
        cluster.crash(1)
        load.run(on: cluster, for: .seconds(1))
        try cluster.start(1)
        load.run(on: cluster, for: .seconds(10))
        load.finish(on: cluster)
        cluster.rest()
        try load.expectNothingLost(on: cluster)
        cluster.rest()
        cluster.expectOwnersAlike()
    }
}
