import Causality
import Hashing
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

/// When a replica reports a write without a context, and when its coordinator has to read first.
@Suite struct ReplicaReportTests {
    private static let key = ByteBuffer(string: "key")
    private static let token = Token(key: key).value
    private static let value = Sibling.Content.value(key, contentType: "")

    private let fixture: StoreFixture

    init() throws {
        fixture = try StoreFixture(on: VirtualFileSystem(), durability: .none)
    }

    private func perform(_ operation: StoreOperation, at wall: UInt64 = 1000) throws -> PreparedOperation {
        let result = fixture.store.prepare(operation, wall: wall)
        try fixture.store.commit()
        return result
    }

    @Test(arguments: [false, true])
    func `a replica reports a delete that a write has not seen, but not its own early expiry`(isExpiry: Bool) throws {
        let coordinator = ActorID(node: NodeID(high: 9, low: 9), epoch: 1)
        var object = Object()
        object.write(Self.value, timestamp: HybridTimestamp(milliseconds: 5), seeing: .everythingHere, as: coordinator)
        _ = try perform(.merge(token: Self.token, key: Self.key, object: object))
        var delete = ClientWrite(token: Self.token, key: Self.key, content: .tombstone, seeing: .seen(object.context))
        if isExpiry { delete.stage = .backdated(HybridTimestamp(milliseconds: 4)) }
        _ = try perform(.write(delete))
        object.write(Self.value, timestamp: HybridTimestamp(milliseconds: 6), seeing: .everythingHere, as: coordinator)
        let copy = StoreOperation.replicate(token: Self.token, key: Self.key, object: object)
        #expect(try (perform(copy) == .accepted) == isExpiry)
    }

    @Test(arguments: [(UInt64(2000), true), (200_000, false)])
    func `a write reads first only for a while after its key was reaped`(wall: UInt64, readsFirst: Bool) throws {
        var write = ClientWrite(token: Self.token, key: Self.key, content: .tombstone, seeing: .everythingHere)
        guard case .written(let object, _) = try perform(.write(write)) else { throw CancellationError() }
        _ = try perform(.reaping(.reap(token: Self.token, hash: object.hash(key: Self.key))))
        write.canReadFirst = true
        #expect(try (perform(.write(write), at: wall) == .refused(.reapedLately)) == readsFirst)
    }
}
