import Causality
import Hashing
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@Suite struct UnreadOverwriteTests {
    private static let key = ByteBuffer(string: "key")
    private static let token = Token(key: key).value
    private static let coordinator = ActorID(node: NodeID(high: 7, low: 7), epoch: 1)
    private static let other = ActorID(node: NodeID(high: 8, low: 8), epoch: 1)

    private let disk = VirtualFileSystem()
    private let fixture: StoreFixture
    private var store: ObjectStore { fixture.store }
    private var stored: Object? { try? store.reader.read(token: Self.token, key: Self.key) }

    init() throws {
        fixture = try StoreFixture(on: disk, durability: .none)
    }

    private func written(over object: Object, by actor: ActorID = coordinator) -> Object {
        var object = object
        object.write(
            .value(ByteBuffer(string: "x"), contentType: ""), timestamp: .zero, seeing: .everythingHere, as: actor)
        return object
    }

    /// Adds a copy to the batch, and returns the number of calls to the disk that this takes.
    @discardableResult
    private func prepare(_ object: Object) -> Int {
        let before = disk.callCount
        #expect(store.prepare(.merge(token: Self.token, key: Self.key, object: object), wall: 1) == .accepted)
        return disk.callCount - before
    }

    @discardableResult
    private func merge(_ object: Object) throws -> Int {
        let calls = prepare(object)
        try store.commit()
        return calls
    }

    private func coordinate() throws -> Dot {
        let write = ClientWrite(token: Self.token, key: Self.key, content: .tombstone, seeing: .everythingHere)
        _ = store.prepare(.write(write), wall: 1)
        try store.commit()
        return try #require(stored?.siblings.first?.dot)
    }

    @Test func `only the write before the incoming one is replaced without a read`() throws {
        var object = written(over: written(over: Object(), by: Self.other))
        try merge(object)
        object = written(over: object)
        #expect(try merge(object) == 0)
        #expect(stored == object)
        object = written(over: written(over: object))
        #expect(try merge(object) == 1)
        #expect(stored == object)
        #expect(store.reader.entries(of: Self.token).map(\.hash) == [object.hash(key: Self.key)])
    }

    @Test(arguments: [false, true])
    func `a concurrent write stays, on the disk or in the same batch`(isCommitted: Bool) throws {
        let first = written(over: Object())
        try merge(first)
        prepare(written(over: first, by: Self.other))
        if isCommitted { try store.commit() }
        try merge(written(over: first))
        #expect(stored?.siblings.map(\.dot.actor) == [Self.coordinator, Self.other])
    }

    enum Doubt: CaseIterable {
        case loss, memory, sharedToken
    }

    @Test(arguments: Doubt.allCases) func `the copy is read if the index is not enough`(doubt: Doubt) throws {
        let first = written(over: Object())
        try merge(first)
        switch doubt {
        case .loss: try fixture.engine.assumeLoss()
        case .memory: store.memoryPressure = .critical
        case .sharedToken:
            _ = store.prepare(.merge(token: Self.token, key: ByteBuffer(string: "other"), object: first), wall: 1)
            try store.commit()
        }
        #expect(try merge(written(over: first)) > 0)
    }

    @Test func `a copy with a register is always merged`() throws {
        let first = written(over: Object())
        try merge(first)
        var promised = written(over: first)
        promised.merge(Object(promising: Ballot(generation: .first, round: 1, bootID: 1, attempt: 1)))
        #expect(try merge(promised) == 1)
    }

    @Test func `a node that has coordinated the key keeps its epoch`() throws {
        let own = try coordinate()
        let taken = written(over: try #require(stored))
        try merge(taken)
        try merge(written(over: taken))
        #expect(try coordinate() == Dot(actor: own.actor, counter: 2))
    }

    @Test func `a node that coordinates after an unread overwrite takes an epoch that it has never used`() throws {
        let used = try coordinate().actor.epoch
        let hash = try #require(stored).hash(key: Self.key)
        _ = store.prepare(.dropIfUnchanged(token: Self.token, hash: hash), wall: 1)
        try store.commit()
        let first = written(over: Object())
        try merge(first)
        #expect(try merge(written(over: first)) == 0)
        #expect(try coordinate().actor.epoch > used)
    }
}
