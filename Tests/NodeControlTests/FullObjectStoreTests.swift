import Causality
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite struct FullObjectStoreTests {
    /// A store on a disk of 1 MiB, a quarter of which is reserved.
    private let store: ObjectStore
    private let engine: LogEngine

    init() throws {
        let disk = VirtualFileSystem(capacity: 1 << 20)
        try disk.createDirectory("data")
        let identity = try IdentityFile.create(
            NodeIdentity(node: NodeID(high: 1, low: 2), cluster: "full", partitions: 32, replicas: 3, clusterID: 7),
            in: "data", on: disk)
        var log = LogEngine.Configuration()
        log.segmentByteCount = 32 << 10
        log.reservedByteCount = 256 << 10
        engine = try LogEngine(disk, directory: "data/store", configuration: log)
        store = try ObjectStore(
            engine: engine, identity: identity,
            configuration: ObjectStore.Configuration(tokenSpace: TokenSpace(partitionCount: 32)))
    }

    private func write(_ number: Int, _ content: Sibling.Content) throws -> PreparedOperation {
        let write = ClientWrite(
            token: UInt64(number) << 40, key: ByteBuffer(integer: number), content: content, seeing: .everythingHere)
        let result = store.prepare(.write(write), wall: 1)
        try store.commit()
        return result
    }

    private func put(_ number: Int) throws -> PreparedOperation {
        try write(number, .value(ByteBuffer(repeating: 1, count: 2000), contentType: ""))
    }

    @Test func `a store that is too full for copies still promises for a delete, and for nothing else`() throws {
        var count = 0
        while try copy(count) == .accepted { count += 1 }
        let promise = Object(promising: Ballot(generation: .first, round: 1, bootID: 1, attempt: 1))
        let isPromised = [Growth.grows, .stays, .shrinks].map { intent in
            let change = store.changeRegister(
                token: 0, key: ByteBuffer(integer: 0), merging: promise, generation: .first, isOfClient: true,
                intent: intent, wall: 1
            ) { _, _ in }
            return (try? change.get().copy.promise) == promise.promise
        }
        #expect(isPromised == [false, false, true])
    }

    private func copy(_ number: Int) throws -> PreparedOperation {
        var object = Object()
        object.write(
            .value(ByteBuffer(repeating: 2, count: 2000), contentType: ""), expiry: 0,
            timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 5, low: 6), epoch: 1))
        let result = store.prepare(
            .merge(token: UInt64(number) << 40, key: ByteBuffer(integer: number), object: object), wall: 1)
        try store.commit()
        return result
    }

    private func fill(from first: Int, _ body: (Int) throws -> PreparedOperation) throws -> Int {
        var number = first
        while true {
            let result = try body(number)
            if result == .refused(.storage(.full)) { return number }
            number += 1
            try #require(number < 10_000)
        }
    }

    @Test func `a full disk rejects new values first, then copies, and deletes make room again`() throws {
        let values = try fill(from: 0) { try put($0) }
        #expect(values > 250 && store.isOutOfRoom && store.failing == nil)
        // There is still no space.
        store.checkFreeSpace()
        #expect(store.isOutOfRoom)
        // The rejected write has left no record.
        #expect(store.reader.usage(of: 0...UInt64.max).records == values)
        #expect(try store.reader.read(token: UInt64(values) << 40, key: ByteBuffer(integer: values)) == nil)

        let copies = try fill(from: values) { try copy($0) }
        #expect(copies > values + 10)
        #expect(try put(copies) == .refused(.storage(.full)))

        for number in 0..<values / 2 {
            guard case .written = try write(number, .tombstone) else {
                Issue.record("delete \(number) of \(values) was rejected")
                return
            }
            _ = try engine.compactStep(budget: 1 << 20)
        }
        while try engine.compactStep(budget: 1 << 20).hasMore {}
        #expect(store.isOutOfRoom)
        store.checkFreeSpace()
        #expect(!store.isOutOfRoom)
        #expect(try fill(from: copies) { try put($0) } > copies + values / 4)
    }

    @Test func `if there is no space for a hint, its partition is marked`() throws {
        _ = try fill(from: 0) { try copy($0) }
        var isMarked = false
        for number in 0..<2000 where !isMarked {
            let hint = StoreOperation.hint(
                recipient: NodeID(high: 3, low: 4), token: UInt64(number) << 40, key: ByteBuffer(integer: number))
            if case .partitionDirtied = store.prepare(hint, wall: 1) { isMarked = true }
            try store.commit()
        }
        #expect(isMarked)
    }

    @Test func `large batches leave the reserve free too`() throws {
        var accepted = 0
        for round in 0..<4 {
            for number in round * 1000..<round * 1000 + 1000 {
                let content = Sibling.Content.value(ByteBuffer(repeating: 1, count: 200), contentType: "")
                let write = ClientWrite(
                    token: UInt64(number) << 40, key: ByteBuffer(integer: number), content: content,
                    seeing: .everythingHere)
                if store.prepare(.write(write), wall: 1) != .refused(.storage(.full)) { accepted += 1 }
            }
            try store.commit()
        }
        #expect(accepted > 2000 && engine.statistics.logBytes <= 768 << 10)
    }
}
