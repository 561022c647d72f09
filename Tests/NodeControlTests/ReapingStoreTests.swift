import Causality
import Hashing
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import NodeControl

/// What reaping relies on in a single store, which does not sync its writes.
@Suite struct ReapingStoreTests {
    private let disk = VirtualFileSystem()
    private let fixture: StoreFixture
    private var store: ObjectStore

    init() throws {
        fixture = try StoreFixture(on: disk, durability: .none)
        store = fixture.store
    }

    @discardableResult
    private func perform(_ task: StorageTask) throws -> StorageAnswer {
        guard let operations = task.operations(in: store.tokenSpace) else {
            return task.read(from: store.reader, ring: fixture.home.ring)
        }
        let results = operations.map { store.prepare($0, wall: 0) }
        try store.commit()
        return results.allSatisfy { $0 == .accepted } ? .done : .failed
    }

    /// Stores a key, and returns its entry, or nothing if the store rejects it.
    @discardableResult
    private func write(_ name: String, isDelete: Bool = false, expiry: Expiry = .never) throws -> [OfferRequest.Entry] {
        let key = ByteBuffer(string: name)
        let token = Token(key: key).value
        let content: Sibling.Content = isDelete ? .tombstone : .value(key, contentType: "")
        _ = store.prepare(
            .write(ClientWrite(token: token, key: key, content: content, seeing: .everythingHere, expiry: expiry)),
            wall: 0)
        try store.commit()
        return store.reader.entries(of: token).map(OfferRequest.Entry.init)
    }

    private mutating func restart() throws {
        disk.endProcess()
        store = try open(disk)
    }

    private func open(_ disk: VirtualFileSystem) throws -> ObjectStore {
        let home = try #require(try NodeHome.open(in: "data", on: disk, bootID: 1))
        return try home.openStore(
            on: try LogEngine(disk, directory: "data/store", configuration: StoreFixture.smallLog), durability: .none,
            limits: SiblingLimits(), hintLimit: 1, hasSeeds: false)
    }

    private func doubtful(under generation: UInt64) throws -> Set<OfferRequest.Entry> {
        var (found, cursor) = (Set<OfferRequest.Entry>(), UInt64?(0))
        while let from = cursor,
            case .scanned(let entries, let next) = try perform(
                .reaping(.scanDoubtful(ReapGeneration(generation), from: from, limit: 1)))
        {
            (found, cursor) = (found.union(entries), next)
        }
        return found
    }

    @Test(arguments: [0, 1, 3, 4] as [UInt64], [0, 7] as [UInt64])
    func `a reap counts as unproven unless its tombstone has rested for four generations`(
        rest: UInt64, first: UInt64
    ) throws {
        try perform(.reaping(.enter(ReapGeneration(first))))
        let entries = try write("a", isDelete: true)
        for number in first...(first + rest) { try perform(.reaping(.enter(ReapGeneration(number)))) }
        try perform(.reaping(.drop(entries)))
        #expect(store.reader.unprovenReaps == (rest < 4 ? 1 : 0))
    }

    @Test func `a reap counts as unproven if it drops a value that has not expired`() throws {
        let (ended, live) = (
            try write("a", expiry: .at(milliseconds: 5000)), try write("b", expiry: .at(milliseconds: 9000))
        )
        let (lasting, replaced) = (try write("c"), try write("d", isDelete: true))
        try write("d")
        try perform(.reaping(.enter(ReapGeneration(4))))
        store.noteExpiry(upTo: 6)
        try perform(.reaping(.drop(ended + replaced)))
        #expect(store.reader.unprovenReaps == 0)
        try perform(.reaping(.drop(live + lasting)))
        #expect(store.reader.unprovenReaps == 2)
    }

    @Test func `a generation is durable, with everything before it`() throws {
        try write("a")
        try perform(.reaping(.enter(ReapGeneration(5))))
        let reader = try open(disk.image()).reader
        #expect(reader.generation.number == 5 && reader.usage(of: 0...UInt64.max).records == 1 && !reader.isSuspended)
    }

    @Test func `a survey shows a copy that has come and gone`() throws {
        let before = store.reader.survey(since: .max, in: store.tokenSpace)
        try perform(.dropEntries(PartitionID(index: 0), try write("a")))
        let after = store.reader.survey(since: before.sequence, in: store.tokenSpace)
        #expect(after.used.count == 1 && store.reader.survey(since: after.sequence, in: store.tokenSpace).used.isEmpty)
    }

    @Test func `only the same tombstone, or a value that has certainly expired, is confirmed`() throws {
        let entries =
            try write("a", isDelete: true) + write("a", isDelete: true) + write("b")
            + write("c", expiry: .at(milliseconds: 9500))
        store.noteExpiry(upTo: 9)
        #expect(try perform(.reaping(.confirm(entries))) == .missing([0, 2, 3]))
        store.noteExpiry(upTo: 10)
        #expect(try perform(.reaping(.confirm(entries))) == .missing([0, 2]))
    }

    @Test mutating func `a log that has lost records is suspended, and its older values are in doubt`() throws {
        let older = try write("a")
        try write("b", isDelete: true)
        try perform(.reaping(.enter(ReapGeneration(5))))
        let newer = try write("c")
        try fixture.engine.assumeLoss()
        try restart()
        #expect(try doubtful(under: 6) == Set(older) && doubtful(under: 7) == Set(older + newer))
        #expect(try write("d").isEmpty && perform(.loadEntries(older, byteLimit: 1)) == .failed)
        #expect(throws: StorageFailure.busy) {
            try store.reader.readIfCached(token: older[0].token, key: ByteBuffer(string: "a"))
        }
        try perform(.reaping(.enter(ReapGeneration(5))))
        try restart()
        #expect(!store.reader.isSuspended)
    }

    @Test mutating func `values of the last two generations are not in doubt, after any number of restarts`() throws {
        var written: [[OfferRequest.Entry]] = []
        for number in 4...6 as ClosedRange<UInt64> {
            try perform(.reaping(.enter(ReapGeneration(number))))
            written.append(try write("in \(number)"))
        }
        for _ in 0..<2 {
            #expect(try doubtful(under: 6) == Set(written[0]))
            #expect(try doubtful(under: 7) == Set(written[0] + written[1]))
            #expect(try doubtful(under: 8) == Set(written.joined()))
            try perform(.reaping(.enter(ReapGeneration(6))))
            try restart()
        }
    }

    @Test mutating func `a start that cannot read its whole log does not store a generation`() throws {
        try write("a")
        try fixture.engine.sync()
        let segment = try #require(try disk.list("data/store").first { $0.hasPrefix("segment") })
        disk.setUnreadable(0..<512, in: "data/store/" + segment)
        try restart()
        try perform(.reaping(.enter(ReapGeneration(5))))
        try store.forgetLoss()
        #expect(store.reader.generation.number == 5 && !store.reader.isComplete)
        try restart()
        #expect(store.reader.generation == .first)
    }

    @Test func `a revalidation does not pass over a value in a bad sector, which may be readable later`() throws {
        let entries = try write("a")
        try fixture.engine.sync()
        let segment = try #require(try disk.list("data/store").first { $0.hasPrefix("segment") })
        disk.setUnreadable(0..<512, in: "data/store/" + segment)
        for _ in 0..<2 {
            #expect(try perform(.reaping(.replace(entries, by: []))) == .failed)
            while try fixture.engine.compactStep(budget: 1 << 20).hasMore {}
        }
        #expect(store.reader.damagedRecords == 1)
    }
}
