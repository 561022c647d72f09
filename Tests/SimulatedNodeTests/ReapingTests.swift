import Causality
import ClusterMessages
import Coordinator
import Hashing
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator
@testable import NodeControl
@testable import NodeRequests
@testable import SimulatedNode

/// Three nodes that have the keys `gone` and `kept`.
@Suite struct ReapingTests {
    private let cluster: VirtualCluster
    private let key = ByteBuffer(string: "gone")

    init() throws {
        cluster = try VirtualCluster.resting(3)
        for key in ["gone", "kept"] { _ = try cluster.put(key, "old", of: 0, RequestOptions(write: .all)) }
    }

    private func node(_ index: Int) throws -> SingleThreadedNode { try #require(cluster.hosts[index].node) }
    private var recordCounts: [Int] { cluster.hosts.compactMap { $0.node?.reader.usage(of: 0...UInt64.max).records } }

    private func deleteAndReap() throws {
        _ = try cluster.ask(.put(PutRequest(key: key, content: .tombstone)), of: 0)
        cluster.run(.seconds(1))
        cluster.deliver(.repair(.reap), to: 0)
        cluster.run(.seconds(15))
    }

    @Test func `a delayed copy cannot bring a reaped key back`() throws {
        let old = try #require(try node(0).reader.read(token: Token(key: key).value, key: key))
        try deleteAndReap()
        #expect(recordCounts == [1, 1, 1] && cluster.hosts.map { $0.node?.reader.unprovenReaps } == [0, 0, 0])
        for (generation, count) in [(0, 1), (2, 1), (6, 1), (3, 2)] as [(UInt64, Int)] {
            var payload = ByteBuffer()
            PeerRequest.store(key: key, object: old, purpose: .repair, generation: ReapGeneration(generation))
                .encode(into: &payload)
            cluster.inject(.replica, payload, into: 0)
            cluster.run(.seconds(1))
            #expect(recordCounts[0] == count)
        }
    }

    @Test func `a leader whose tombstone no other owner confirms says that reaping has stalled`() throws {
        let cluster = try VirtualCluster.resting(3) { $0.reaping.period = .seconds(20) }
        let (ring, lonely) = (try #require(cluster.hosts[0].node).view.ring, ByteBuffer(string: "lonely"))
        let owner = ring.ownerIDs(of: ring.partition(of: Token(key: lonely)))[0]
        let leader = try #require(cluster.hosts.firstIndex { $0.id == owner })
        var (object, payload) = (Object(), ByteBuffer())
        object.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 1))
        PeerRequest.store(key: lonely, object: object, purpose: .repair).encode(into: &payload)
        cluster.inject(.replica, payload, into: leader)
        var verdicts: [Bool] = []
        for _ in 0..<2 {
            cluster.run(.seconds(60))
            verdicts.append(try cluster.problems(at: leader).contains { $0.kind == "reaping" })
        }
        #expect(verdicts == [false, true])
    }

    @Test func `a replica answers only reads that began under an overlapping generation`() throws {
        let ring = try node(0).view.ring
        let view = ClusterView(ring: ring, own: cluster.hosts[0].id, unreachable: [], generation: ReapGeneration(4))
        let placement = PlacementView(
            epoch: ring.epoch, fingerprint: ring.replicas(of: ring.partition(of: Token(key: key))).fingerprint)
        var shard = RequestShard(configuration: ShardConfiguration(), view: view)
        var effects = Effects<RequestEffect>()
        for number in 2...6 as ClosedRange<UInt64> {
            let read = PeerRequest.read(key: key, view: placement, generation: ReapGeneration(number))
            shard.receive(.replicaRequest(read, from: .client(1)), at: .zero, into: &effects)
        }
        let loads = effects.takeAll().map { if case .load = $0 { true } else { false } }
        #expect(loads == [false, true, true, true, false])
    }

    @Test func `a restored node quarantines only what the others do not know`() throws {
        let image = cluster.hosts[2].fileSystem.image()
        _ = try cluster.put("kept", "new", of: 0)
        try deleteAndReap()
        cluster.crash(2)
        cluster.hosts[2].fileSystem = image
        try cluster.start(2)
        #expect(try cluster.get("gone", of: 2).values ?? [] == [])
        cluster.rest()
        cluster.expectOwnersAlike()
        #expect(recordCounts == [1, 1, 1])
        try cluster.stop(2)
        try cluster.start(2)
        let task = StorageTask.reaping(.loadQuarantined(tokens: 0...UInt64.max, limit: 10))
        guard case .quarantined(_, let kept, nil) = task.read(from: try node(2).reader, ring: cluster.ring),
            kept.count == 1, case .found(let entry) = kept[0]
        else {
            Issue.record("the quarantine does not have exactly one key")
            return
        }
        cluster.rest()
        _ = try cluster.put("gone", "other", of: 0)
        for put in entry.restoringWrites(at: 0) { _ = try cluster.ask(.put(put), of: 2) }
        #expect(try cluster.get("gone", of: 1).values == ["old", "other"])
    }

    @Test func `a value that a delete hides in the quarantine stays hidden when it is restored`() throws {
        var object = Object()
        for (epoch, content) in [(1, Sibling.Content.value(ByteBuffer(string: "v"), contentType: "")), (2, .tombstone)]
        {
            object.write(
                content, expiry: 0, timestamp: HybridTimestamp(milliseconds: UInt64(epoch)),
                seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 1, low: UInt64(epoch)), epoch: 1))
        }
        let entry = TransferEntry(key: ByteBuffer(string: "hidden"), object: object)
        for put in entry.restoringWrites(at: 0) { _ = try cluster.ask(.put(put), of: 2) }
        let found = try cluster.get("hidden", of: 1)
        #expect(found.values == ["v"])
        if case .found(let restored) = found { #expect(restored.latest(at: 0) == nil) }
    }

    @Test func `a new member adopts the generation, and has nothing to quarantine`() throws {
        try deleteAndReap()
        cluster.partition([3], from: [0, 1, 2])
        try cluster.add(joiningThrough: 0)
        cluster.run(.seconds(20))
        #expect(try cluster.put("early", "value", of: 3, RequestOptions(write: .one)).dot == nil)
        cluster.heal()
        cluster.rest()
        cluster.expectOwnersAlike()
        #expect(try node(3).reader.generation == ReapGeneration(4) && node(3).reader.quarantinedCount == 0)
    }

    @Test func `new members that reach only each other coordinate no write`() throws {
        try deleteAndReap()
        cluster.partition([3, 4], from: [0, 1, 2])
        for _ in 0..<2 { try cluster.add(joiningThrough: 0) }
        cluster.announce(try node(4).exchange, to: 3)
        cluster.run(.seconds(20))
        try #require(try node(4).exchange.membership[cluster.hosts[3].id] != nil)
        for key in 0..<8 { #expect(try cluster.put("\(key)", "value", of: 3, RequestOptions(write: .one)).dot == nil) }
        cluster.heal()
        cluster.rest()
        #expect(try cluster.put("late", "value", of: 3, RequestOptions(write: .all)).dot != nil)
    }

    @Test(arguments: [false, true])
    func `a node does not follow a member that knows a clone in its place`(knowsClone: Bool) throws {
        var answer = try node(1).exchange
        answer.generation = ReapGeneration(1)
        if knowsClone { _ = answer.membership.amend(cluster.hosts[0].id) { $0.port += 1 } }
        try node(0).inbox.emit(.control(.exchangeAnswered(answer, from: cluster.hosts[1].id)))
        cluster.run(.seconds(2))
        #expect(try node(0).reader.generation.number == (knowsClone ? 0 : 1))
    }
}
