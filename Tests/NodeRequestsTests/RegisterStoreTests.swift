import Causality
import Coordinator
import Hashing
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import NodeRequests

/// What atomic operations rely on in a single store, which does not sync its other writes.
@Suite struct RegisterStoreTests {
    private let disk = VirtualFileSystem()
    private let fixture: StoreFixture
    private let key = ByteBuffer(string: "lock")
    private var token: UInt64 { Token(key: key).value }
    private var store: ObjectStore { fixture.store }

    init() throws {
        fixture = try StoreFixture(on: disk, durability: .none)
    }

    private func ballot(_ round: UInt64) -> Ballot { Ballot(generation: .first, round: round, bootID: 1, attempt: 1) }

    private func perform(_ operation: StoreOperation) throws {
        _ = store.prepare(operation, wall: 1)
        try store.commit()
    }

    /// Votes for a delete, and returns its dot.
    @discardableResult
    private func voteForDelete(in round: UInt64) throws -> Dot {
        var dot: Dot?
        let change = store.changeRegister(
            token: token, key: key, merging: Object(promising: ballot(round)), generation: .first, isOfClient: true,
            wall: 1
        ) { copy, actor in
            var (vote, state) = (copy.vote, copy.visible)
            dot = state.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: actor)
            vote.advance(to: state)
            vote.position = Vote.Position(ballot(round))
            copy.cast(vote)
        }
        try store.commit()
        _ = try change.get()
        return try #require(dot)
    }

    @Test func `a vote is on disk whatever the durability, and the identity says that there are registers`() throws {
        #expect(try IdentityFile.open(in: "data", on: disk.image())?.identity.hasRegisters == false)
        try voteForDelete(in: 1)
        let image = disk.image()
        let reader = ObjectReader(
            engine: try LogEngine(image, directory: "data/store", configuration: StoreFixture.smallLog))
        #expect(try reader.read(token: token, key: key)?.promise == ballot(1))
        #expect(try IdentityFile.open(in: "data", on: image)?.identity.hasRegisters == true)
    }

    @Test func `a local write does not issue the dot of a vote again that its site's copy has displaced`() throws {
        let displaced = try voteForDelete(in: 1)
        var (other, state, vote) = (Object(promising: ballot(2)), Object(), Vote())
        let actor = ActorID(node: NodeID(high: 9, low: 9), epoch: 1)
        state.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: actor)
        vote.advance(to: state)
        vote.position = Vote.Position(ballot(2))
        other.cast(vote)
        var write = ClientWrite(token: token, key: key, content: .tombstone, seeing: .everythingHere)
        write.stage = .informed(by: other)
        guard case .written(_, let dot) = store.prepare(.write(write), wall: 1) else {
            Issue.record("the write is refused")
            return
        }
        #expect(dot != displaced)
    }

    @Test func `a repair brings a promise, although it has no write`() throws {
        try voteForDelete(in: 1)
        try perform(.merge(token: token, key: key, object: Object(promising: ballot(2))))
        #expect(try store.reader.read(token: token, key: key)?.promise == ballot(2))
    }

    @Test func `a record whose vote hides a value is folded by one round of reaping, and dropped by the next`() throws {
        let put = ClientWrite(token: token, key: key, content: .value(key, contentType: ""), seeing: .everythingHere)
        try perform(.write(put))
        try voteForDelete(in: 1)
        for hidesValue in [true, false] {
            #expect(try store.reader.read(token: token, key: key)?.hidesValue == hidesValue)
            let entry = try #require(store.reader.entries(of: token).first)
            try perform(.reaping(.reap(token: token, hash: entry.hash)))
        }
        #expect(try store.reader.read(token: token, key: key) == nil)
    }

    @Test(arguments: [false, true])
    func `a loss of records is one forgetting, if the store had a vote`(hasVoted: Bool) throws {
        if hasVoted { try voteForDelete(in: 1) }
        try fixture.engine.assumeLoss()
        #expect(store.reader.forgettings == (hasVoted ? nil : 0))
        try perform(.merge(token: 7, key: ByteBuffer(string: "other"), object: RequestShardTests.object))
        #expect(store.rebuiltCopies == 1)
        try store.forgetLoss()
        try voteForDelete(in: 2)
        #expect(store.reader.forgettings == (hasVoted ? 1 : 0))
    }

    @Test(arguments: [false, true])
    func `a rollback either knows of the first vote, or makes it void`(isStepFirst: Bool) throws {
        var isVoid = !isStepFirst && store.reader.voidsFirstVote()
        let change = try store.changeRegister(
            token: token, key: key, merging: Object(promising: ballot(1)), generation: .first, isOfClient: false,
            wall: 1
        ) { _, _ in }.get()
        if isStepFirst { isVoid = store.reader.voidsFirstVote() }
        var effects: [AtomicEffect] = []
        let counts = Standing().vouches(for: change, in: PartitionID(index: 0), into: &effects)
        #expect(isVoid == !isStepFirst && counts == isStepFirst)
    }

    @Test func `a copy that a revalidation replaces is a forgetting, before the commit`() throws {
        try voteForDelete(in: 1)
        let entry = try #require(store.reader.entries(of: token).first)
        #expect(store.reader.forgettings == 0)
        #expect(store.prepare(.reaping(.replace(token: token, hash: entry.hash, by: [])), wall: 1) == .accepted)
        #expect(store.reader.forgettings == 1)
    }

    @Test func `the view of a round changes when a replica starts again`() throws {
        let fingerprints = try [UInt64(1), 2].map { bootID in
            var record = try #require(fixture.home.record)
            record = Member(
                id: record.id, name: record.name, host: record.host, port: record.port, state: .up,
                holdings: record.holdings, bootID: bootID)
            let ring = HashRing(Membership([record]), configuration: fixture.home.ring)
            let view = ClusterView(ring: ring, own: record.id, unreachable: [])
            let plan = ReplicaPlan(view: view, token: Token(key: key), down: DownNodes())
            return (plain: plan.placement.fingerprint, atomic: plan.bootFingerprint)
        }
        #expect(fingerprints[0].plain == fingerprints[1].plain && fingerprints[0].atomic != fingerprints[1].atomic)
    }
}
