import Causality
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@Suite struct DamagedStoreTests {
    /// Opens the store of a node, or creates it if it does not exist.
    static func store(on disk: VirtualFileSystem) throws -> (store: ObjectStore, engine: LogEngine) {
        try disk.createDirectory("data")
        let identity =
            try IdentityFile.open(in: "data", on: disk)
            ?? IdentityFile.create(
                NodeIdentity(
                    node: NodeID(high: 1, low: 2), cluster: "damaged", partitions: 32, replicas: 3, clusterID: 7),
                in: "data", on: disk)
        var log = LogEngine.Configuration()
        log.segmentByteCount = 1 << 16
        log.preallocationByteCount = 1 << 14
        log.reservedByteCount = 0
        let engine = try LogEngine(disk, directory: "data/store", configuration: log)
        let store = try ObjectStore(
            engine: engine, identity: identity,
            configuration: ObjectStore.Configuration(tokenSpace: TokenSpace(partitionCount: 32)))
        return (store, engine)
    }

    static func key(_ token: UInt64) -> ByteBuffer { ByteBuffer(string: "key-\(token).") }

    static func operation(_ content: Sibling.Content, at token: UInt64) -> ClientWrite {
        ClientWrite(token: token, key: key(token), content: content, seeing: .everythingHere)
    }

    @discardableResult
    static func write(_ value: String?, at token: UInt64, to store: ObjectStore) throws -> PreparedOperation {
        let content = value.map { Sibling.Content.value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone
        let result = store.prepare(.write(operation(content, at: token)), wall: 1)
        try store.commit()
        return result
    }

    @Test
    func `after a loss of records, a write with a precondition needs the copies of the other replicas`()
        throws
    {
        let (store, engine) = try Self.store(on: VirtualFileSystem())
        try Self.write("value", at: 7, to: store)
        try Self.write(nil, at: 7, to: store)
        try engine.assumeLoss()
        var write = Self.operation(.value(ByteBuffer(string: "new"), contentType: ""), at: 7)
        write.precondition = .absent
        #expect(store.prepare(.write(write), wall: 1) == .refused(.storage(.damaged)))
        #expect(throws: StorageFailure.damaged) { try store.reader.read(token: 7, key: Self.key(7)) }

        write.recovered = Object()
        guard case .written = store.prepare(.write(write), wall: 1) else {
            Issue.record("the write is rejected, although the copies of the other replicas are known")
            return
        }
    }

    @Test func `a read that began before lost records were recovered does not report an absent key`() throws {
        let engine = try Self.store(on: VirtualFileSystem()).engine
        try engine.assumeLoss()
        let reader = ObjectReader(engine: RecoveredEngine(engine))
        #expect(throws: StorageFailure.damaged) { try reader.read(token: 7, key: Self.key(7)) }
        #expect(try reader.read(token: 7, key: Self.key(7)) == nil)
    }

    @Test func `a damaged hint does not hide others, and can be delivered and dropped`() throws {
        let disk = VirtualFileSystem()
        var (store, engine) = try Self.store(on: disk)
        let owner = NodeID(high: 5, low: 6)
        for token in 1...3 as ClosedRange<UInt64> { try Self.write("value", at: token, to: store) }
        for token in 1...3 as ClosedRange<UInt64> {
            _ = store.prepare(.hint(recipient: owner, token: token, key: Self.key(token)), wall: 1)
        }
        try store.commit()
        try engine.close()
        // The first occurrence of the key is in the copy, the second in the hint.
        try disk.damage("key-1.", 1)

        (store, engine) = try Self.store(on: disk)
        #expect(try store.reader.hintRecipients() == [owner])
        let hints = try store.reader.hints(for: owner, from: 0, limit: 100).hints
        #expect(hints.map(\.key) == [Self.key(1), Self.key(2), Self.key(3)])
        for hint in hints {
            let drop = StoreOperation.dropHint(
                recipient: owner, token: hint.token, key: hint.key, sequence: hint.sequence)
            #expect(store.prepare(drop, wall: 1) == .accepted)
        }
        try store.commit()
        #expect(store.reader.hintCount == 0)
        disk.endProcess()
        #expect(try Self.store(on: disk).store.reader.hintCount == 0)
    }

    @Test func `a store opens even if its hints and marks are unreadable`() throws {
        let disk = VirtualFileSystem()
        let (store, engine) = try Self.store(on: disk)
        let owner = NodeID(high: 5, low: 6)
        _ = store.prepare(.hint(recipient: owner, token: 1, key: Self.key(1)), wall: 1)
        _ = store.markDirty(PartitionID(index: 0), for: owner)
        try store.commit()
        try engine.close()
        let name = try #require(try disk.list("data/store").last { $0.hasPrefix("segment-") })
        disk.setUnreadable(64..<1 << 16, in: "data/store/" + name)
        let again = try Self.store(on: disk).store
        #expect(again.dirtyPartitions.isEmpty && again.reader.hintCount == 1)
        #expect(try again.reader.hintRecipients() == [])
    }
}

/// An engine whose lost records are declared as recovered during a read that finds nothing.
private final class RecoveredEngine: StorageEngine {
    private let base: LogEngine

    init(_ base: LogEngine) {
        self.base = base
    }

    func get(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Record? {
        let record = try base.get(space, token: token, key: key)
        try base.forgetLoss()
        return record
    }

    func getIfCached(_ space: Space, token: UInt64, key: ByteBuffer) -> CachedRead { .wouldBlock }
    func summaries(in space: TokenSpace) -> [PartitionSummary] { base.summaries(in: space) }
    func append(_ batch: WriteBatch, durability: Durability) throws(StorageFailure) -> UInt64 {
        try base.append(batch, durability: durability)
    }
    func hasRoom(for byteCount: Int, _ use: SpaceUse) -> Bool { true }
    var batchByteLimit: Int { base.batchByteLimit }
    func sync() {}
    func scan(_ space: Space, tokens: ClosedRange<UInt64>, after cursor: ScanCursor?, limit: Int) -> [IndexEntry] { [] }
    func read(_ entries: [IndexEntry], in space: Space) -> [Record?] { [] }
    func usage(of space: Space, tokens: ClosedRange<UInt64>) -> SpaceUsage { SpaceUsage() }
    func compactStep(budget: Int, endedBy time: UInt32) -> CompactionProgress { CompactionProgress() }
    func checkpoint() {}
    var lossSequence: UInt64 { base.lossSequence }
    func assumeLoss() {}
    func forgetLoss() {}
    func denyCleanStop() {}
    func takeDamage() -> [SegmentDamage] { [] }
    func snapshot(into directory: String) {}
    func close() {}
    var statistics: StorageStatistics { base.statistics }
    var recovery: RecoveryReport { base.recovery }
}
