import Causality
import Coordinator
import Hashing
import NodeRequests
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import ClusterSimulator
@testable import NodeControl
@testable import SimulatedNode

/// Atomic operations on three whole nodes: what they need, and which copies count for reads.
@Suite struct AtomicClusterTests {
    /// How a node loses the two others.
    enum Loss: CaseIterable {
        /// It does not know yet, and their messages just fail to arrive.
        case silent
        case known
    }

    private let cluster: VirtualCluster
    private let key = ByteBuffer(string: "k")
    /// The owners of the key. The first one coordinates.
    private let owners: [Int]

    init() throws {
        cluster = try VirtualCluster.resting(3, seed: 1)
        owners = try cluster.owners(of: "k")
    }

    private func set(_ value: String, siblings: AtomicOperation.Siblings = .latest, at owner: Int = 0) throws
        -> KeyResponse
    {
        let operation = AtomicOperation(.set(ByteBuffer(string: value), contentType: "", .never), siblings: siblings)
        return try cluster.ask(.atomic(AtomicCommand(operation, on: key)), of: owners[owner])
    }

    /// Reads as the Redis port does.
    private func read(at owner: Int = 0) throws -> KeyResponse {
        var get = GetRequest(key: key, options: RequestOptions(read: .one))
        get.isStrictForRegisters = true
        return try cluster.ask(.get(get), of: owners[owner])
    }

    private func stored(at owner: Int) throws -> [String] {
        let reader = try #require(cluster.hosts[owners[owner]].node).reader
        let copy = try reader.read(token: cluster.ring.tokenSpace.token(of: key).value, key: key)
        return copy.flatMap { KeyResponse.found($0.visible).values } ?? []
    }

    @Test func `a strict read that began before its node knew the time neither judges nor buries a lock`() throws {
        let lock = AtomicOperation(.set(ByteBuffer(string: "holder"), contentType: "", .after(milliseconds: 60_000)))
        #expect(try cluster.ask(.atomic(AtomicCommand(lock, on: key)), of: owners[0]).dot != nil)
        let node = try #require(cluster.hosts[owners[1]].node)
        let get = KeyRequest.get(GetRequest(key: key, options: RequestOptions(sloppy: false)))
        node.inbox.emit(.shard(0, .request(get.withFixedExpiry(at: CommonTime(.max, .unchecked)), from: .client(999))))
        cluster.run(.seconds(2))
        #expect(cluster.answer(to: 999) == .failed(.busy(retryAfterMilliseconds: 100)))
        #expect(try read().values == ["holder"])
    }

    @Test func `the timestamp of a busy key lags by at most a second more than that of its first write`() throws {
        var stamps: [UInt64] = []
        for number in 0...10 {
            #expect(try set("\(number)", siblings: .all).dot != nil)
            if case .found(let object) = try read() { stamps += object.siblings.map(\.timestamp.milliseconds) }
            cluster.run(.milliseconds(300))
        }
        #expect(stamps.count == 11 && stamps[1] == stamps[0] && stamps[10] >= stamps[0] + 2000)
    }

    /// Shows a node a later version of its own record.
    private func revealRollback(at owner: Int) throws {
        let host = cluster.hosts[owners[owner]]
        var exchange = try #require(host.node?.exchange)
        exchange.membership.amend(host.id) { _ in }
        cluster.announce(exchange, to: owners[owner])
    }

    private func isolate(_ owner: Int, _ loss: Loss) {
        cluster.partition([owners[owner]], from: owners.filter { $0 != owners[owner] })
        if loss == .known { cluster.run(.seconds(30)) }
    }

    @Test(arguments: 0..<3)
    func `a delete that needs a vote only reads a key that has none`(owner: Int) throws {
        let delete = CountedDelete(of: key).first
        _ = try cluster.put("k", "plain", of: 0)
        #expect(try cluster.ask(delete, of: owners[owner]).values == ["plain"])
        #expect(try set("a", at: owner).dot != nil)
        #expect(try cluster.ask(delete, of: owners[owner]).dot != nil)
        #expect(try read(at: owner).values == [])
    }

    @Test func `a command for the last write keeps the timestamp of the value`() throws {
        func stamp() throws -> HybridTimestamp? {
            if case .found(let object) = try read() { object.siblings.first?.timestamp } else { nil }
        }
        _ = try cluster.put("k", "plain", of: 0)
        let first = try #require(try stamp())
        cluster.run(.seconds(20))
        #expect(try set("a").dot != nil && stamp() == first)
    }

    @Test(arguments: Loss.allCases, [0, 2])
    func `without a majority, a key without a vote stays as available as for plain requests`(loss: Loss, owner: Int)
        throws
    {
        _ = try cluster.put("k", "plain", of: 0, RequestOptions(write: .all))
        isolate(owner, loss)
        #expect(try set("a", at: owner).failure?.outcome == .notApplied)
        #expect(try read(at: owner).values == ["plain"])
    }

    @Test(arguments: Loss.allCases, [false, true])
    func `without a majority of the owners, a plain write fails if its key has a vote`(
        loss: Loss, hasVote: Bool
    )
        throws
    {
        let cluster = try VirtualCluster.resting(5, seed: 2)
        let owners = try cluster.owners(of: "k")
        let increment = KeyRequest.atomic(AtomicCommand(AtomicOperation(.increment(1)), on: key))
        _ = try cluster.put("k", "1", of: 0, RequestOptions(write: .all))
        if hasVote { #expect(try cluster.ask(increment, of: owners[0]).dot != nil) }
        cluster.run(.seconds(2))
        cluster.partition(Array(owners[1...]), from: (0..<5).filter { !owners[1...].contains($0) })
        if loss == .known { cluster.run(.seconds(30)) }
        #expect(try cluster.ask(increment, of: owners[0]).failure?.outcome == .notApplied)
        let response = try cluster.put("k", "0", of: owners[0])
        #expect((response.dot == nil) == hasVote, "\(response)")
        if hasVote, loss == .known { #expect(response.failure?.outcome == .notApplied) }
    }

    @Test func `a plain write of a key with a vote is not acknowledged by a fallback before a cut is noticed`() throws {
        let cluster = try VirtualCluster.resting(5, seed: 2)
        let owners = try cluster.owners(of: "k")
        #expect(try cluster.ask(.atomic(AtomicCommand(AtomicOperation(.increment(1)), on: key)), of: 0).dot != nil)
        cluster.run(.seconds(10))
        cluster.partition(Array(owners[1...]), from: (0..<5).filter { !owners[1...].contains($0) })
        #expect(try cluster.put("k", "0", of: owners[0]).failure != nil)
    }

    @Test(arguments: Loss.allCases)
    func `without any holder, a put is acknowledged, and a delete without a context is not applied`(loss: Loss) throws {
        let cluster = try VirtualCluster.resting(5, seed: 2)
        let owners = try cluster.owners(of: "k")
        let others = (0..<5).filter { !owners.contains($0) }
        cluster.partition(owners, from: others)
        if loss == .known { cluster.run(.seconds(30)) }
        let delete = try cluster.ask(.put(PutRequest(key: key, content: .tombstone)), of: others[0])
        #expect(delete.failure?.outcome == .notApplied, "\(delete)")
        #expect(try cluster.put("k", "new", of: others[0]).dot != nil)
    }

    @Test func `a delete is not plain because of an owner that has forgotten its vote`() throws {
        let image = cluster.hosts[owners[0]].fileSystem.image()
        isolate(2, .known)
        #expect(try set("a").dot != nil)
        cluster.crash(owners[0])
        cluster.hosts[owners[0]].fileSystem = image
        cluster.heal()
        cluster.partition([owners[0]], from: [owners[1]])
        try cluster.start(owners[0])
        let reader = try #require(cluster.hosts[owners[2]].node)
        try #require(
            cluster.run(within: .seconds(5)) { owners.allSatisfy { reader.view.isReachable(cluster.hosts[$0].id) } })
        cluster.run(.seconds(1))
        let haveCopy = try owners.map {
            try cluster.hosts[$0].node?.reader.read(token: Token(key: key).value, key: key)
        }
        .map { $0 != nil }
        try #require(haveCopy == [false, true, false])

        let delete = AtomicCommand(CountedDelete.operation, on: key)
        let response = try cluster.ask(.atomic(delete), of: owners[2])
        #expect(response.dot != nil, "\(response)")
    }

    @Test func `a read that is strict for registers does not return a vote without a majority`() throws {
        #expect(try set("a").dot != nil)
        isolate(0, .known)
        #expect(try read().failure?.outcome == .notApplied)
    }

    @Test(arguments: [false, true])
    func `a node that finds a rollback after it has voted keeps its partitions`(hasVoted: Bool) throws {
        if hasVoted { #expect(try set("a").dot != nil) }
        let host = cluster.hosts[owners[0]]
        try revealRollback(at: 0)
        let givesUp = cluster.run(within: .seconds(5)) {
            host.node?.exchange.membership[host.id]?.holdings.isEmpty == true
        }
        #expect(
            cluster.observations.contains { if case .control(.rolledBack) = $0.observation { true } else { false } })
        #expect(givesUp == !hasVoted)
        cluster.rest()
        isolate(2, .known)
        #expect(try set("b").dot != nil)
    }

    @Test func `a running node that finds a rollback catches up again`() throws {
        #expect(try set("a").dot != nil)
        isolate(0, .known)
        #expect(try set("b", at: 1).dot != nil)
        cluster.heal()
        cluster.run(.seconds(30))
        try #require(try stored(at: 0) == ["a"])
        try revealRollback(at: 0)
        cluster.run(.seconds(5))
        #expect(try stored(at: 0) == ["b"])
    }

    @Test(arguments: Loss.allCases, [false, true])
    func `a strict read counts a node that waits for a holder only if disks are trusted`(loss: Loss, trusts: Bool)
        throws
    {
        let cluster = try VirtualCluster.resting(3, seed: 1) { $0.trustsDisks = trusts }
        _ = try cluster.put("k", "plain", of: 0, RequestOptions(write: .all))
        let strict = RequestOptions(sloppy: false)
        cluster.partition([2], from: [0, 1])
        if loss == .known { cluster.run(.seconds(30)) }
        #expect(try cluster.get("k", of: 0, strict).values == ["plain"])
        try cluster.stop(1)
        try cluster.start(1)
        cluster.run(.seconds(3))
        #expect(try (cluster.get("k", of: 0, strict).failure == nil) == trusts)
        #expect(try cluster.get("k", of: 0).values == ["plain"])
    }

    @Test func `a read that goes on as an atomic operation repairs the copies that it has seen`() throws {
        #expect(try set("a").dot != nil)
        cluster.run(.seconds(2))
        let (token, slow) = (cluster.ring.tokenSpace.token(of: key).value, cluster.hosts[owners[2]])
        // Only the last owner has a sibling, and a promise that makes the read ask the proposer.
        var copy = Object(promising: Ballot(generation: .first, round: 1000, bootID: 1, attempt: 1))
        let value = Sibling.Content.value(ByteBuffer(string: "b"), contentType: "")
        copy.write(value, timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 1))
        let store = try #require(slow.node).store
        _ = store.prepare(.merge(token: token, key: key, object: copy), wall: 1)
        try store.commit()
        slow.commitFactor = 2000
        let response = try cluster.get("k", of: owners[0], RequestOptions(read: .all, sloppy: false))
        #expect(response.values?.sorted() == ["a", "b"])
        #expect(try stored(at: 1).sorted() == ["a", "b"])
    }

    @Test func `answers that a paused proposer reads after the deadline do not count`() throws {
        let operation = AtomicOperation(.increment(1))
        let client = cluster.submit(
            .atomic(AtomicCommand(operation, on: key, timeout: 1_000_000_000)), to: owners[0])
        for _ in 0..<100_000 where try stored(at: 1).isEmpty && stored(at: 2).isEmpty { cluster.run(.microseconds(5)) }
        try #require(cluster.answer(to: client) == nil)
        cluster.hosts[owners[0]].busyUntil = cluster.world.now + 2_000_000_000
        cluster.run(.seconds(3))
        #expect(cluster.answer(to: client)?.failure?.outcome == .unknown)
    }

    @Test func `a copy that was rebuilt from a stale one does not make a quorum with it`() throws {
        #expect(try set("the older value").dot != nil)
        cluster.run(.seconds(2))
        isolate(2, .known)
        #expect(try set("the newer value").dot != nil)
        cluster.crash(owners[1])
        try cluster.hosts[owners[0]].fileSystem.damage("the newer value")
        cluster.heal()
        let isRebuilt = try (0..<200).contains { _ in
            cluster.run(.milliseconds(100))
            _ = try cluster.get("k", of: owners[0], RequestOptions(read: .one, timeout: 100_000_000))
            return cluster.hosts[owners[0]].node?.rebuiltCopies == 1
        }
        try #require(isRebuilt)
        for reader in [owners[2], owners[0]] {
            let response = try cluster.get("k", of: reader, RequestOptions(sloppy: false, timeout: 1_000_000_000))
            #expect(response.failure != nil, "\(response)")
        }
        try cluster.start(owners[1])
        cluster.rest()
        #expect(try read().values == ["the newer value"])
    }
}
