import Causality
import Coordinator
import Hashing
import NodeRequests
import RPCFraming
import Ring
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator
@testable import SimulatedNode

/// Writes without a context at a coordinator that has missed a write.
@Suite struct PlainWriteTests {
    private static let key = ByteBuffer(string: "cart")
    private static let value = Sibling.Content.value(ByteBuffer(string: "new"), contentType: "")

    private let cluster: VirtualCluster
    /// The owners of the key, in the order in which they coordinate.
    private let owners: [Int]

    /// Creates a cluster in which the first owner has missed the value "old", and has not been sent it yet.
    init() throws {
        let cluster = try VirtualCluster.resting(3)
        let owners = try cluster.owners(of: "cart")
        // So that the start leaves no doubt.
        cluster.run(.seconds(5))
        var old = Object()
        // An hour ahead, so that it would also win among siblings.
        old.write(
            .value(ByteBuffer(string: "old"), contentType: ""),
            timestamp: HybridTimestamp(milliseconds: UInt64(World.firstWall) + 3_600_000), seeing: .everythingHere,
            as: ActorID(node: cluster.hosts[owners[1]].id, epoch: 1 << 40))
        for host in owners.dropFirst() {
            let store = try #require(cluster.hosts[host].node).store
            _ = store.prepare(.merge(token: Token(key: Self.key).value, key: Self.key, object: old), wall: 0)
            try store.commit()
        }
        (self.cluster, self.owners) = (cluster, owners)
    }

    /// Returns the objects that the first owner sends to the second while `body` runs.
    private func objectsSent(during body: () throws -> Void) rethrows -> [Object] {
        var sent: [Object] = []
        let second = cluster.hosts[owners[1]].id
        cluster.onEffects = { _, effects in
            for case .ask(let frame, second, _) in effects where frame.kind == .replica {
                var payload = frame.payload
                if case .store(_, let object, _, _) = try? PeerRequest(decoding: &payload) { sent.append(object) }
            }
        }
        defer { cluster.onEffects = nil }
        try body()
        return sent
    }

    @Test(arguments: [Self.value, .tombstone], [RequestOptions(), RequestOptions(write: .all, sloppy: false)])
    func `a put or a delete has an unknown outcome, and the next one replaces what the other owners have`(
        content: Sibling.Content, options: RequestOptions
    ) throws {
        let through = content == .tombstone ? owners[0] : owners[2]
        let put = KeyRequest.put(PutRequest(key: Self.key, content: content, options: options))
        var responses: [KeyResponse] = []
        let sent = try objectsSent {
            for _ in 0..<2 {
                responses.append(try cluster.ask(put, of: through))
                cluster.run(.milliseconds(100))
            }
        }
        #expect(responses[0].failure?.outcome == .unknown && sent.count == 2)
        let dot = try #require(responses[1].dot)
        for host in owners {
            guard case .found(let object) = try cluster.get("cart", of: host) else { throw CancellationError() }
            #expect(object.siblings.map(\.content) == [content] && object.siblings.map(\.dot) == [dot])
        }
    }

    @Test func `while the copies agree, each write is sent once, even if it is overtaken`() throws {
        _ = try cluster.get("cart", of: owners[0])
        cluster.rest()
        let sent = objectsSent {
            for number in 0..<20 { _ = cluster.submit(VirtualCluster.write("cart", "\(number)"), to: owners[0]) }
            cluster.rest()
        }
        #expect(sent.count == 20)
        #expect(try cluster.get("cart", of: owners[1]).values == ["19"])
    }

    @Test func `after a lost connection, a coordinator reads first, and a burst of writes leaves the last one`() throws
    {
        let node = try #require(cluster.hosts[owners[0]].node)
        for shard in node.shards.indices {
            node.inbox.emit(.shard(shard, .lost(cluster.hosts[owners[2]].id)))
            node.inbox.emit(.shard(shard, .reached(cluster.hosts[owners[2]].id)))
        }
        let clients = (0..<150).map { cluster.submit(VirtualCluster.write("cart", "\($0)"), to: owners[0]) }
        cluster.rest()
        #expect(clients.allSatisfy { cluster.answer(to: $0)?.dot != nil })
        #expect(try cluster.get("cart", of: owners[1]).values?.count == 1)
    }

    @Test func `a write with a context, or for an absent key, replaces nothing that its coordinator lacked`() throws {
        let put = PutRequest(key: Self.key, content: Self.value, precondition: .absent)
        #expect(try cluster.ask(.put(put), of: owners[0]).dot != nil)
        _ = try cluster.put("cart", "other", of: owners[0], seeing: .seen(CausalContext()))
        #expect(try cluster.get("cart", of: owners[1]).values == ["new", "old", "other"])
    }

    @Test func `a report that arrives after the response changes nothing`() throws {
        for host in owners.dropFirst() { cluster.hosts[host].isDiskStuck = true }
        #expect(try cluster.put("cart", "new", of: owners[0], RequestOptions(write: .one)).dot != nil)
        for host in owners { cluster.hosts[host].isDiskStuck = false }
        cluster.rest()
        #expect(try cluster.get("cart", of: owners[1]).values == ["new", "old"])
    }

    @Test func `a coordinator that returns from a power failure deletes all that it has missed`() throws {
        let keys = (0..<60).map { "key-\($0)" }
        cluster.crash(0)
        cluster.run(.seconds(1))
        for key in keys { #expect(try cluster.put(key, "old", of: 1, RequestOptions(sloppy: false)).dot != nil) }
        try cluster.start(0)
        // Its hints wait for the disks of the others.
        for host in 1...2 { cluster.hosts[host].isDiskStuck = true }
        cluster.run(.milliseconds(50))
        let clients = keys.map {
            cluster.submit(.put(PutRequest(key: ByteBuffer(string: $0), content: .tombstone)), to: 0)
        }
        cluster.run(.milliseconds(20))
        for host in 1...2 { cluster.hosts[host].isDiskStuck = false }
        cluster.rest()
        for (key, client) in zip(keys, clients) {
            #expect(cluster.answer(to: client)?.dot != nil, "\(key)")
            #expect(try cluster.get(key, of: 1).values == [], "\(key)")
        }
    }
}
