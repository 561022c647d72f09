import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Storage
import Testing
import WireFormat

@testable import ClusterSimulator
@testable import NodeCore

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
                if case .store(_, let object, _, _) = try? ReplicaRequest(decoding: &payload) { sent.append(object) }
            }
        }
        defer { cluster.onEffects = nil }
        try body()
        return sent
    }

    @Test(arguments: [Self.value, .tombstone], [RequestOptions(), RequestOptions(write: .all, sloppy: false)])
    func `a put or a delete replaces what the other owners have, through any node`(
        content: Sibling.Content, options: RequestOptions
    ) throws {
        let through = content == .tombstone ? owners[0] : owners[2]
        let dot = try cluster.ask(.put(PutRequest(key: Self.key, content: content, options: options)), of: through).dot
        for host in owners {
            guard case .found(let object) = try cluster.get("cart", of: host) else { throw CancellationError() }
            #expect(object.siblings.map(\.content) == [content] && object.siblings.map(\.dot) == [dot])
        }
    }

    @Test func `the second write has a new dot, and the timestamp and the expiry of the first`() throws {
        let put = PutRequest(key: Self.key, content: Self.value, expiry: .after(milliseconds: 60_000))
        let siblings = objectsSent {
            // The time passes between the two writes.
            for host in owners { cluster.hosts[host].isDiskStuck = true }
            _ = cluster.submit(.put(put), to: owners[0])
            cluster.run(.milliseconds(5))
            for host in owners { cluster.hosts[host].isDiskStuck = false }
            cluster.rest()
        }.flatMap(\.siblings)
        try #require(siblings.count == 2)
        #expect(siblings[0].dot != siblings[1].dot && siblings[0].timestamp == siblings[1].timestamp)
        #expect(siblings[0].expiry != 0 && siblings[0].expiry == siblings[1].expiry)
    }

    @Test func `while the copies agree, each write is sent once, even if it is overtaken`() throws {
        _ = try cluster.put("cart", "first", of: owners[0])
        cluster.rest()
        let sent = objectsSent {
            for number in 0..<20 { _ = cluster.submit(VirtualCluster.write("cart", "\(number)"), to: owners[0]) }
            cluster.rest()
        }
        #expect(sent.count == 20)
        #expect(try cluster.get("cart", of: owners[1]).values == ["19"])
    }

    @Test func `a burst of writes leaves the last one, and not a sibling for each`() throws {
        for host in owners { cluster.hosts[host].isDiskStuck = true }
        let clients = (0..<150).map { cluster.submit(VirtualCluster.write("cart", "\($0)"), to: owners[0]) }
        cluster.run(.milliseconds(5))
        for host in owners { cluster.hosts[host].isDiskStuck = false }
        cluster.rest()
        #expect(clients.allSatisfy { cluster.answer(to: $0)?.dot != nil })
        guard case .found(let object) = try cluster.get("cart", of: owners[1]) else { throw CancellationError() }
        // Responses overtake each other, so a few of the writes are repeated after later ones.
        #expect(object.siblings.count < 50)
        #expect(object.latest(at: 0)?.content == .value(ByteBuffer(string: "149"), contentType: "text/plain"))
    }

    @Test func `a delete of a present key replaces what each of the other owners alone has`() throws {
        for (epoch, host) in owners.enumerated() {
            var object = Object()
            let actor = ActorID(node: NodeID(high: 9, low: 9), epoch: UInt64(epoch + 1))
            object.write(Self.value, timestamp: .zero, seeing: .everythingHere, as: actor)
            let store = try #require(cluster.hosts[host].node).store
            _ = store.prepare(.merge(token: Token(key: Self.key).value, key: Self.key, object: object), wall: 0)
            try store.commit()
        }
        let delete = PutRequest(
            key: Self.key, content: .tombstone, precondition: .present, options: RequestOptions(write: .all))
        #expect(try cluster.ask(.put(delete), of: owners[0]).dot != nil)
        #expect(try cluster.get("cart", of: owners[1], RequestOptions(read: .all)).values == [])
    }

    @Test(arguments: [
        KeyFailure.storage("full", outcome: .notApplied), .tooManySiblings(limit: 100),
        .unavailable(required: 2, available: 1, missing: [], outcome: .notApplied),
    ])
    func `no failure of a second write says that the write was not applied`(failure: KeyFailure) {
        #expect(failure.afterFirstWrite.outcome == .unknown)
    }

    @Test func `a write with a context, or for an absent key, replaces nothing that its coordinator lacked`() throws {
        let put = PutRequest(key: Self.key, content: Self.value, precondition: .absent)
        #expect(try cluster.ask(.put(put), of: owners[0]).dot != nil)
        _ = try cluster.put("cart", "other", of: owners[0], seeing: .seen(CausalContext()))
        #expect(try cluster.get("cart", of: owners[1]).values == ["new", "old", "other"])
    }

    @Test func `if the lease ends before the second write, there is none, and the outcome is unknown`() throws {
        for host in owners { cluster.hosts[host].isDiskStuck = true }
        var client = 0
        let sent = objectsSent {
            // The second owner forwards a delete.
            client = cluster.submit(.put(PutRequest(key: Self.key, content: .tombstone)), to: owners[1])
            cluster.run(.seconds(1))
            for host in owners { cluster.hosts[host].isDiskStuck = false }
            cluster.rest()
        }
        #expect(cluster.answer(to: client)?.failure?.outcome == .unknown && sent.count == 1)
        #expect(try cluster.get("cart", of: owners[1]).values == ["old"])
    }

    @Test func `a second write is refused if a reported write has replaced the first`() throws {
        let store = try #require(cluster.hosts[owners[0]].node).store
        let token = Token(key: Self.key).value
        var write = ClientWrite(token: token, key: Self.key, content: Self.value, seeing: .everythingHere)
        guard case .written(var object, let dot) = store.prepare(.write(write), wall: 1) else {
            throw CancellationError()
        }
        let reader = ActorID(node: NodeID(high: 9, low: 9), epoch: 1)
        object.write(Self.value, timestamp: .zero, seeing: .everythingHere, as: reader)
        _ = store.prepare(.merge(token: token, key: Self.key, object: object), wall: 1)
        (write.seeing, write.stage) = (.seen(object.context), .second(after: dot, .zero))
        guard case .refused(.busy) = store.prepare(.write(write), wall: 1) else {
            Issue.record("the second write replaces the one that had read the first")
            return
        }
    }

    @Test(arguments: [true, false])
    func `a busy delete replaces what it has not read only while all owners can be reached`(isHealthy: Bool) throws {
        _ = try cluster.put("busy", "unread", of: 0, RequestOptions(write: .all))
        if !isHealthy {
            cluster.crash(2)
            cluster.run(.seconds(5))
        }
        var delete = PutRequest(key: ByteBuffer(string: "busy"), content: .tombstone, seeing: .seen(CausalContext()))
        delete.dropsContextIfHealthy = true
        #expect(try cluster.ask(.put(delete), of: 0).dot != nil)
        #expect(try cluster.get("busy", of: 1).values == (isHealthy ? [] : ["unread"]))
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
