import Causality
import Hashing
import NodeRequests
import ReplicaSync
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import NodeControl

/// What a store does with deletes and expired values: at the limit of siblings, and after a wrong clock.
@Suite struct DeadSiblingTests {
    private static let key = ByteBuffer(string: "cart")
    private static let token = Token(key: key).value
    private static let value = Sibling.Content.value(ByteBuffer(string: "x"), contentType: "")
    private static let hour: UInt64 = 3_600_000

    private let fixture: StoreFixture
    private var store: ObjectStore { fixture.store }
    private var stored: Object? { try? store.reader.read(token: Self.token, key: Self.key) }

    init() throws {
        fixture = try StoreFixture(on: VirtualFileSystem(), durability: .none)
    }

    /// Adds a sibling, and returns why it was rejected.
    @discardableResult
    private func add(
        _ content: Sibling.Content, expiry: Expiry = .never, at wall: UInt64 = 1000
    ) throws -> StoreRefusal? {
        let write = ClientWrite(
            token: Self.token, key: Self.key, content: content, seeing: .seen(CausalContext()), expiry: expiry)
        let result = store.prepare(.write(write), wall: wall)
        try store.commit()
        return if case .refused(let refusal) = result { refusal } else { nil }
    }

    private func reap(at wall: UInt64) throws {
        let entries = store.reader.entries(of: Self.token).map(OfferRequest.Entry.init)
        for operation in StorageTask.reaping(.drop(entries)).operations(in: store.tokenSpace) ?? [] {
            _ = store.prepare(operation, wall: wall)
        }
        try store.commit()
    }

    @Test func `deletes give way to values at the limit, and values do not`() throws {
        try add(Self.value)
        for _ in 0..<99 { try add(.tombstone) }
        for _ in 0..<99 { #expect(try add(Self.value) == nil) }
        #expect(stored?.siblings.map(\.content) == Array(repeating: Self.value, count: 100))
        #expect(try add(Self.value) == .overLimit(.tooManySiblings(limit: 100)))
    }

    @Test func `expired values do not count, but are kept up to twice the limit until the time is certain`() throws {
        for _ in 0..<100 { try add(Self.value, expiry: .at(milliseconds: 5000)) }
        #expect(try add(Self.value, at: 4999) == .overLimit(.tooManySiblings(limit: 100)))
        for _ in 0..<100 { #expect(try add(Self.value, expiry: .at(milliseconds: 6000), at: 6000) == nil) }
        #expect(try add(Self.value, at: 6000) == .overLimit(.tooManySiblings(limit: 100)))
        store.noteExpiry(upTo: 5)
        #expect(try add(Self.value, at: 6000) == nil)
        #expect(stored?.siblings.count == 101)
    }

    @Test func `the last write is not dropped, because it hides the others`() throws {
        for _ in 0..<99 { try add(Self.value, at: 2 * Self.hour) }
        try add(.tombstone, at: 2 * Self.hour)
        #expect(try add(Self.value, at: Self.hour) == nil)
        #expect(try #require(stored).latest(at: Self.hour) == nil)
    }

    @Test func `expired values take at most as many bytes again as the limit`() {
        let limits = SiblingLimits(objectBytes: 2)
        var object = Object()
        let refusals = (0..<5).map { _ in
            let seen = WriteContext.seen(CausalContext())
            let refusal = limits.makeRoom(for: Self.value, in: &object, seeing: seen, at: 9, certainTime: 0)
            object.write(
                Self.value, expiry: 5, timestamp: .zero, seeing: seen,
                as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
            return refusal
        }
        #expect(refusals == [nil, nil, nil, nil, .objectTooLarge(limit: 2)])
    }

    @Test func `the object of a write without a context is rejected if its generation is too old`() throws {
        try add(Self.value)
        _ = store.prepare(.reaping(.enter(ReapGeneration(2))), wall: 0)
        try store.commit()
        let copy = StoreOperation.replicate(token: Self.token, key: Self.key, object: try #require(stored))
        #expect(store.prepare(copy, wall: 0) == .refused(.otherGeneration))
        var local = ClientWrite(token: Self.token, key: Self.key, content: Self.value, seeing: .everythingHere)
        local.stage = .informed(by: try #require(stored))
        #expect(store.prepare(.write(local), wall: 0) == .refused(.otherGeneration))
    }

    @Test func `a clock that is ten seconds ahead does not go back`() throws {
        try add(Self.value, at: 20_000)
        try add(Self.value, at: 10_000)
        #expect(stored?.siblings.map(\.timestamp.milliseconds) == [20_000, 20_000])
    }

    @Test func `a clock that was an hour ahead comes back`() throws {
        try add(Self.value, at: 2 * Self.hour)
        try add(Self.value, at: Self.hour)
        #expect(stored?.siblings.map(\.timestamp.milliseconds) == [2 * Self.hour, Self.hour])
    }

    @Test func `a delete from the future hides no write after only some owners have reaped it`() throws {
        try add(.tombstone, at: 2 * Self.hour)
        var missedTheDrop = try #require(stored)
        try reap(at: Self.hour)
        try add(Self.value, at: Self.hour)
        missedTheDrop.merge(try #require(stored))
        #expect(missedTheDrop.latest(at: Self.hour)?.content == Self.value)
    }

    @Test func `a key keeps its epoch when its delete gets an earlier time`() throws {
        try add(.tombstone, at: 2 * Self.hour)
        let actor = try #require(stored?.siblings.last?.dot.actor)
        try reap(at: Self.hour)
        try add(Self.value, at: Self.hour)
        #expect(stored?.siblings.first { $0.content == Self.value }?.dot.actor == actor)
    }

    @Test func `a delete from the future becomes the same at all owners, and is reaped in the next round`() throws {
        try add(.tombstone, at: 2 * Self.hour)
        let other = try DeadSiblingTests()
        _ = other.store.prepare(.merge(token: Self.token, key: Self.key, object: try #require(stored)), wall: 0)
        try other.store.commit()
        try reap(at: Self.hour)
        try other.reap(at: Self.hour + 1)
        #expect(stored != nil && stored == other.stored)
        try reap(at: Self.hour)
        #expect(stored == nil)
    }
}
