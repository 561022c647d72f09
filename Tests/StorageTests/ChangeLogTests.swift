import Causality
import Ring
import StateMachines
import Testing
import VirtualDisk

@testable import Storage

/// An object store on a virtual disk. Its keys are numbers, which are their tokens too.
private struct FeedStore {
    let log: KeyedLog
    let store: ObjectStore

    init(on disk: VirtualFileSystem = VirtualFileSystem(), durability: Durability = .sync) throws {
        try disk.createDirectory("home")
        let identity = NodeIdentity(
            node: NodeID(high: 1, low: 2), cluster: "toys", partitions: 8, replicas: 1, clusterID: 7)
        log = try KeyedLog(on: disk)
        store = try ObjectStore(
            engine: log.engine,
            identity: IdentityFile.open(in: "home", on: disk) ?? IdentityFile.create(identity, in: "home", on: disk),
            configuration: ObjectStore.Configuration(durability: durability, tokenSpace: TokenSpace(partitionCount: 8)))
    }

    var changes: ChangeLog { store.reader.changes }

    /// The value of the feed record on disk.
    var record: ByteBuffer? {
        get throws { try log.engine.get(.meta, token: 2, key: ByteBuffer(string: "feed"))?.value }
    }

    func commit(_ operations: StoreOperation...) throws {
        for operation in operations { #expect(store.prepare(operation, wall: 1 << 40) == .accepted) }
        try store.commit()
    }

    /// Returns the merge of a tombstone.
    func merge(_ number: UInt64) -> StoreOperation {
        let dot = Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1)
        let object = Object(Sibling(dot: dot, timestamp: HybridTimestamp(rawValue: 1), content: .tombstone))
        return .merge(
            token: number, key: ByteBuffer(integer: number), object: object, generation: store.reader.generation)
    }

    @discardableResult func write(_ number: UInt64) throws -> IndexEntry {
        try commit(merge(number))
        return try #require(store.reader.entries(of: number).first)
    }

    func beginFeed(boot: UInt64) throws {
        #expect(!changes.name(boot: boot))
        try commit()
        #expect(changes.name(boot: boot))
    }

    func restarted(isCrash: Bool = false) throws -> FeedStore {
        var generator = SeededGenerator(seed: 1)
        if isCrash { log.disk.crash(using: &generator) } else { try log.engine.close() }
        log.disk.endProcess()
        return try FeedStore(on: log.disk)
    }
}

@Suite("What a store keeps for feeds")
struct ChangeLogTests {
    @Test func `the record has the golden bytes`() throws {
        let record = FeedRecord(
            generation: ReapGeneration(3), reaped: 0x102, held: 0x304, boot: 0xb2,
            earlier: [.init(id: 0xb1, end: 0x506)])
        #expect(record.encoded.hexadecimal == Golden.feedRecord)
        #expect(FeedRecord(decoding: record.encoded) == record)
        for length in 0..<33 { #expect(record.encoded.getSlice(at: 0, length: length).flatMap(FeedRecord.init) == nil) }
        #expect(FeedRecord(decoding: ByteBuffer(bytes: [2] + record.encoded.readableBytesView.dropFirst())) == nil)
    }

    @Test func `nothing is written until a feed names the boot`() throws {
        var node = try FeedStore()
        node.changes.keepJournal(byteLimit: 1000)
        let entry = try node.write(1)
        try node.commit(.reaping(.enter(ReapGeneration(1))))
        try node.commit(.reaping(.reap(token: 1, hash: entry.hash)))
        node = try node.restarted()
        try node.write(2)
        #expect(try node.record == nil)
        try node.beginFeed(boot: 7)
        #expect(try node.record.flatMap(FeedRecord.init)?.boot == 7)
    }

    @Test func `the record is written again only if it has changed`() throws {
        let node = try FeedStore()
        try node.beginFeed(boot: 7)
        let first = try node.write(1).sequence
        try node.commit()
        #expect(try node.write(2).sequence == first + 1)
        node.changes.reapableThrough = first
        try node.commit()
        #expect(try node.record.flatMap(FeedRecord.init)?.held == first)
        #expect(node.log.engine.usage(of: .meta, tokens: 2...2).records == 1)
    }

    @Test func `a boot is not on disk after a failed commit, and is after the next`() throws {
        let node = try FeedStore()
        try node.write(1)
        _ = node.changes.name(boot: 7)
        node.log.disk.setFaults { $0.operation == .write && $0.path.hasSuffix(".log") ? .error(code: 5) : nil }
        #expect(throws: StorageFailure.self) { try node.commit() }
        #expect(!node.changes.name(boot: 7))
        node.log.disk.setFaults(nil)
        try node.write(2)
        #expect(node.changes.name(boot: 7))
    }

    @Test(arguments: [false, true]) func `a start knows where earlier boots ended, and the hold`(isCrash: Bool) throws {
        var node = try FeedStore()
        try node.beginFeed(boot: 7)
        node.changes.reapableThrough = try node.write(1).sequence
        try node.commit()
        let (held, first) = (node.changes.reapableThrough, try node.write(2).sequence)
        #expect(node.changes.end == first && node.changes.end(ofBoot: 7) == nil)
        // No feed reads the store in the second run.
        node = try node.restarted(isCrash: isCrash)
        #expect(node.changes.end == first && node.changes.end(ofBoot: 7) == first)
        try node.write(3)
        node = try node.restarted(isCrash: isCrash)
        try node.beginFeed(boot: 8)
        let second = try node.write(4).sequence
        node = try node.restarted(isCrash: isCrash)
        #expect([7, 8, 9, 0].map(node.changes.end(ofBoot:)) == [first, second, nil, nil])
        #expect(node.changes.reapableThrough == held)
    }

    @Test func `the record has the last 32 boots`() throws {
        var node = try FeedStore()
        for boot in 1...34 as ClosedRange<UInt64> {
            try node.beginFeed(boot: boot)
            node = try node.restarted()
        }
        #expect((1...34).filter { node.changes.end(ofBoot: $0) != nil } == Array(3...34))
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func `after a crash, a boot ends after the writes that are left, and before those that are lost`(seed: UInt64)
        throws
    {
        var (node, generator) = (try FeedStore(durability: .none), SeededGenerator(seed: seed))
        try node.beginFeed(boot: 7)
        try node.log.engine.sync()
        let entries = try (1...10).map(node.write)
        node.log.disk.crash(using: &generator)
        node = try FeedStore(on: node.log.disk)
        let end = try #require(node.changes.end(ofBoot: 7), "seed \(seed)")
        #expect(
            entries.filter { $0.sequence <= end } == entries.flatMap { node.store.reader.entries(of: $0.token) },
            "seed \(seed)")
        #expect(try node.write(11).sequence > end, "seed \(seed)")
    }

    @Test func `a restored disk ends a boot where it was copied, and does not know later ones`() throws {
        var node = try FeedStore()
        try node.beginFeed(boot: 7)
        let (copied, image) = (try node.write(1).sequence, node.log.disk.image())
        try node.write(2)
        node = try node.restarted()
        try node.beginFeed(boot: 8)

        var restored = try FeedStore(on: image)
        // The same sequence numbers are given out again.
        for number in 3...6 as ClosedRange<UInt64> { try restored.write(number) }
        restored = try restored.restarted()
        #expect(restored.changes.end(ofBoot: 7) == copied && restored.changes.end(ofBoot: 8) == nil)
    }

    @Test func `a boot keeps its end although its newest object is dropped and compacted away`() throws {
        var node = try FeedStore()
        try node.beginFeed(boot: 7)
        let entry = try node.write(1)
        try node.commit(.dropIfUnchanged(token: 1, hash: entry.hash))
        try node.log.compact()
        node = try node.restarted()
        #expect(node.store.reader.entries(of: 1).isEmpty)
        #expect(try #require(node.changes.end(ofBoot: 7)) >= entry.sequence)
    }

    @Test(arguments: [false, true]) func `the reaped mark only grows, and survives a start`(isCrash: Bool) throws {
        var node = try FeedStore()
        try node.beginFeed(boot: 7)
        let entries = try (1...3).map(node.write)
        try node.commit(.reaping(.enter(ReapGeneration(1))))
        try node.commit(.reaping(.reap(token: 3, hash: ~entries[2].hash)))
        #expect(node.changes.reaped == 0)
        for entry in [entries[1], entries[0]] { try node.commit(.reaping(.reap(token: entry.token, hash: entry.hash))) }
        #expect(node.changes.reaped == entries[1].sequence)
        node = try node.restarted(isCrash: isCrash)
        #expect(node.changes.reaped == entries[1].sequence && node.changes.end(ofBoot: 7) != nil)
    }

    @Test func `without a record, all before the generation counts as reaped`() throws {
        var node = try FeedStore()
        let old = try node.write(1)
        try node.commit(.reaping(.enter(ReapGeneration(1))))
        let young = try node.write(2)
        node = try node.restarted()
        #expect((old.sequence..<young.sequence).contains(node.changes.reaped))
    }

    @Test(arguments: [false, true])
    func `a record of another generation or format is distrusted and replaced`(isOtherFormat: Bool) throws {
        var node = try FeedStore()
        try node.beginFeed(boot: 7)
        node.changes.reapableThrough = 1
        let old = try node.write(1)
        // A release without feeds moves on to another generation, and leaves the record as it is.
        var (batch, stale) = (WriteBatch(), try #require(try node.record))
        try node.commit(.reaping(.enter(ReapGeneration(1))))
        if isOtherFormat {
            stale = ByteBuffer(bytes: [2] + (try #require(try node.record)).readableBytesView.dropFirst())
        }
        batch.put(.meta, token: 2, key: FeedRecord.key, value: stale, hash: 0, state: .deleted)
        try node.log.engine.append(batch, durability: .sync)
        node = try node.restarted()
        #expect(
            node.changes.end(ofBoot: 7) == nil && node.changes.reapableThrough == .max
                && node.changes.reaped >= old.sequence)
        try node.commit()
        #expect(try node.record == FeedRecord(generation: ReapGeneration(1), reaped: node.changes.reaped).encoded)
    }

    @Test func `a store that may have lost records knows no earlier boot`() throws {
        var node = try FeedStore()
        try node.beginFeed(boot: 7)
        try node.write(1)
        try node.log.engine.assumeLoss()
        node = try node.restarted()
        #expect(node.changes.end(ofBoot: 7) == nil)
    }

    @Test func `the journal has what the index has, from the time that it is kept`() throws {
        let node = try FeedStore()
        let before = try node.write(1)
        #expect(node.changes.journal(after: before.sequence) == nil)
        node.changes.keepJournal(byteLimit: 1000)
        _ = node.changes.name(boot: 7)
        try node.commit(
            node.merge(3), .hint(recipient: .zero, token: 3, key: ByteBuffer(string: "hint")),
            .dropIfUnchanged(token: 1, hash: before.hash), node.merge(2))
        node.changes.keepJournal(byteLimit: 2000)
        let expected = [3, 2].flatMap(node.store.reader.entries(of:)).map {
            ChangeJournal.Entry(key: ByteBuffer(integer: $0.token), hash: $0.hash, sequence: $0.sequence)
        }
        #expect(expected.count == 2 && node.changes.journal(after: before.sequence)?.entries == expected)
        #expect(node.changes.end == expected.last?.sequence && node.changes.journal(after: 0) == nil)
        node.changes.keepJournal(byteLimit: 0)
        #expect(node.changes.journal(after: node.changes.end) == nil)
    }

    @Test func `a reader is woken once, by the first new object`() throws {
        let node = try FeedStore()
        var calls: [UInt64] = []
        node.store.onAwaitedChange = { [changes = node.changes] in calls.append(changes.end) }
        let first = try node.write(1).sequence
        #expect(!node.changes.watch(beyond: first - 1))
        let second = try node.write(2).sequence
        #expect(node.changes.watch(beyond: second))
        try node.beginFeed(boot: 7)
        try node.commit(node.merge(2), .hint(recipient: .zero, token: 2, key: ByteBuffer(string: "hint")))
        #expect(calls == [])
        let third = try node.write(3).sequence
        try node.write(4)
        #expect(calls == [third])
    }
}
