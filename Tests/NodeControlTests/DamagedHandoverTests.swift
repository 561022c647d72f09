import Causality
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

/// What a store gives up of its damaged records, and what it keeps. It begins with one value, under the token 7.
@Suite struct DamagedHandoverTests {
    private typealias Stores = DamagedStoreTests
    private let disk = VirtualFileSystem()
    private let segment = "data/store/segment-0000000001.log"
    private let partition = PartitionID(index: 0)
    private let entry: OfferRequest.Entry
    private var store: ObjectStore
    private var engine: LogEngine

    init() throws {
        (store, engine) = try Stores.store(on: disk)
        try Stores.write("older", at: 7, to: store)
        try Stores.write("newer", at: 7, to: store)
        entry = OfferRequest.Entry(token: 7, hash: try #require(store.reader.entries(of: 7).first).hash)
    }

    @discardableResult
    private func perform(_ task: StorageTask) throws -> StorageAnswer {
        guard let operations = task.operations(in: store.tokenSpace) else {
            return task.read(from: store.reader, ring: try #require(RingConfiguration(partitions: 32, replicas: 3)))
        }
        for operation in operations { #expect(store.prepare(operation, wall: 1) == .accepted) }
        try store.commit()
        return .done
    }

    private mutating func restart() throws {
        disk.endProcess()
        (store, engine) = try Stores.store(on: disk)
    }

    private func compact() throws {
        while try engine.compactStep(budget: 1 << 20).hasMore {}
    }

    private func load() throws -> [LoadedEntry]? {
        if case .loaded(let loaded, _) = try perform(.loadEntries([entry], byteLimit: 1)) { loaded } else { nil }
    }

    @Test func `an owner does not confirm a copy that it knows to be damaged`() throws {
        let offer = OfferRequest(partition: partition, entries: [entry], epoch: .zero)
        let tasks = [StorageTask.compare(offer), .compareDigest(try #require(OfferDigest(of: offer)))]
        #expect(try tasks.map(perform) == [.missing([]), .missing([])])
        try disk.damage("newer")
        #expect(try load() == [.unreadable])
        #expect(try tasks.map(perform) == [.missing([0]), .missing([0])])
    }

    @Test(arguments: [false, true])
    mutating func `a damaged stray is dropped, and no older version comes back`(isConfirmed: Bool) throws {
        try perform(.dropEntries(partition, [OfferRequest.Entry(destroyedAt: 7)]))
        #expect(store.reader.entries(of: 7).count == 1, "it is intact")
        try isConfirmed ? disk.damage("newer") : disk.damage("key-7.", 1)
        try perform(.dropEntries(partition, [isConfirmed ? entry : OfferRequest.Entry(destroyedAt: 7)]))
        try Stores.write("last", at: 8, to: store)
        for _ in 0..<2 {
            #expect(store.reader.entries(of: 7).isEmpty && store.reader.damagedRecords == 0)
            try restart()
        }
    }

    @Test mutating func `a copy that replaces a damaged stray outlives a drop in the same batch`() throws {
        let object = try #require(try store.reader.read(token: 7, key: Stores.key(7)))
        try disk.damage("newer")
        _ = store.prepare(.merge(token: 7, key: Stores.key(7), object: object), wall: 1)
        try perform(.dropEntries(partition, [OfferRequest.Entry(destroyedAt: 7)]))
        try restart()
        #expect(try store.reader.read(token: 7, key: Stores.key(7)) == object)
    }

    @Test func `a record that compaction has given up is neither passed over in a handover nor dropped`() throws {
        disk.setUnreadable(0..<512, in: segment)
        #expect(try load() == [.failedRead])
        try compact()
        #expect(store.reader.damagedRecords == 1)
        try perform(.dropEntries(partition, [OfferRequest.Entry(destroyedAt: 7)]))
        #expect(try load() == [.failedRead])
        disk.setReadable(segment)
        #expect(try store.reader.read(token: 7, key: Stores.key(7)) != nil)
    }

    @Test func `the quarantine tells a failed read from damage`() throws {
        let object = try #require(try store.reader.read(token: 7, key: Stores.key(7)))
        try perform(.reaping(.quarantine([TransferEntry(key: ByteBuffer(string: "doubtful"), object: object)])))
        func listed() throws -> [LoadedEntry]? {
            let answer = try perform(.reaping(.loadQuarantined(tokens: 0...UInt64.max, limit: 1)))
            return if case .quarantined(_, let loaded, _) = answer { loaded } else { nil }
        }
        disk.setUnreadable(0..<4096, in: segment)
        #expect(try listed() == [.failedRead])
        disk.setReadable(segment)
        try disk.damage("doubtful")
        #expect(try listed() == [.unreadable])
        #expect(
            [.failedRead, .unreadable].map { QuarantinePage.Entry(token: 1, $0, at: 0).readFailed } == [true, nil])
    }

    @Test mutating func `a write that one start could not read outlives an older copy from another replica`() throws {
        let older = try #require(try store.reader.read(token: 7, key: Stores.key(7)))
        try Stores.write("newest", at: 7, to: store)
        let newest = try store.reader.read(token: 7, key: Stores.key(7))
        disk.setUnreadable(512..<1024, in: segment)
        try restart()
        _ = store.prepare(.merge(token: 7, key: Stores.key(7), object: older), wall: 1)
        try store.commit()
        #expect(try store.reader.hasUnreadLog && store.reader.read(token: 7, key: Stores.key(7)) == older)
        disk.setReadable(segment)
        try restart()
        #expect(try store.reader.read(token: 7, key: Stores.key(7)) == newest)
    }

    @Test(arguments: [false, true])
    mutating func `a write that one start could not read outlives the drop of an older copy`(isStray: Bool) throws {
        let older = try #require(try store.reader.read(token: 7, key: Stores.key(7)))
        try Stores.write(nil, at: 7, to: store)
        let tombstone = try store.reader.read(token: 7, key: Stores.key(7))
        disk.setUnreadable(512..<1024, in: segment)
        try restart()
        _ = store.prepare(.merge(token: 7, key: Stores.key(7), object: older), wall: 1)
        try store.commit()
        try perform(isStray ? .dropEntries(partition, [entry]) : .reaping(.replace([entry], by: [])))
        #expect(store.reader.hasUnreadLog && store.reader.entries(of: 7).isEmpty)
        disk.setReadable(segment)
        try restart()
        #expect(try store.reader.read(token: 7, key: Stores.key(7)) == tombstone)
    }

    @Test(arguments: [false, true])
    mutating func `a damaged segment brings back no version of a key that was reaped or destroyed`(isReaped: Bool)
        throws
    {
        try Stores.write("victim", at: 8, to: store)
        try disk.damage(isReaped ? "victim" : "newer")
        _ = try store.reader.objects(of: store.reader.entries(of: isReaped ? 8 : 7))
        try engine.snapshot(into: "sealed")
        if isReaped {
            try Stores.write(nil, at: 7, to: store)
            try perform(.reaping(.enter(ReapGeneration(9))))
            let tombstone = try #require(store.reader.entries(of: 7).first)
            try perform(.reaping(.drop([OfferRequest.Entry(token: 7, hash: tombstone.hash)])))
        } else {
            try perform(.dropEntries(partition, [OfferRequest.Entry(destroyedAt: 7)]))
        }
        try restart()
        #expect(engine.recovery.hasKnownDamage && store.reader.entries(of: 7).isEmpty)
    }

    @Test mutating func `a start that cannot read the latest generation brings no reaped value back`() throws {
        try Stores.write(nil, at: 7, to: store)
        let tombstone = try #require(store.reader.entries(of: 7).first)
        _ = store.prepare(.reaping(.reap(token: 7, hash: tombstone.hash)), wall: 1)
        try store.commit()
        try Stores.write("again", at: 7, to: store)
        let again = try store.reader.read(token: 7, key: Stores.key(7))
        try Stores.write("victim", at: 8, to: store)
        try disk.damage("victim")
        #expect(throws: StorageFailure.damaged) { try store.reader.read(token: 8, key: Stores.key(8)) }
        try engine.snapshot(into: "sealed")
        _ = store.prepare(.reaping(.enter(ReapGeneration(9))), wall: 1)
        try store.commit()
        disk.setUnreadable(0..<512, in: "data/store/segment-0000000002.log")
        try restart()
        #expect(store.reader.hasUnreadLog && store.reader.generation == .first)
        #expect(try store.reader.read(token: 7, key: Stores.key(7)) == again)
    }

    @Test(arguments: [false, true])
    mutating func `a start keeps a damaged mark beside a later one for the same member`(isCleared: Bool) throws {
        let member = NodeID(high: 5, low: 6)
        try engine.snapshot(into: "sealed")
        _ = store.markDirty(PartitionID(index: 3), for: member)
        try store.commit()
        try engine.close()
        disk.overwrite("data/store/segment-0000000002.log", with: ByteBuffer(repeating: 0, count: 4096))
        try restart()
        _ = store.markDirty(PartitionID(index: 4), for: member)
        try store.commit()
        if isCleared {
            let later = try #require(store.dirtyPartitions.first { $0.partition.index == 4 })
            #expect(store.prepare(.clearDirty(later), wall: 1) == .accepted)
            try store.commit()
        }
        try restart()
        _ = try store.recoverHints(members: [member])
        #expect(store.dirtyPartitions.map(\.partition.index).sorted() == (isCleared ? [3] : [3, 4]))
    }

    @Test mutating func `damaged hints and marks are kept for members, and dropped for others`() throws {
        let (member, stranger) = (NodeID(high: 5, low: 6), NodeID(high: 8, low: 9))
        try engine.snapshot(into: "sealed")
        for recipient in [member, stranger] {
            _ = store.prepare(.hint(recipient: recipient, token: 7, key: Stores.key(7)), wall: 1)
            _ = store.markDirty(PartitionID(index: 3), for: recipient)
        }
        try store.commit()
        try engine.close()
        disk.overwrite("data/store/segment-0000000002.log", with: ByteBuffer(repeating: 0, count: 4096))
        try restart()
        #expect(try store.recoverHints(members: [member]) == [member])
        #expect(store.dirtyPartitions.map(\.recipient) == [member] && store.dirtyPartitions[0].partition.index == 3)
        #expect(try store.reader.hints(for: member, from: 0, limit: 9).hints.map(\.key) == [Stores.key(7)])
        try compact()
        #expect(store.reader.hintCount == 1 && engine.statistics.damagedRecords == 1)
    }
}
