import Causality
import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

@Suite("What listings read from the disk")
struct KeyReadingCostTests {
    private let key = ByteBuffer(string: "large")

    private func value(of node: UInt64 = 1, byteCount: Int, expiry: UInt64 = 0) -> Object {
        Object(
            Sibling(
                dot: Dot(actor: ActorID(node: NodeID(high: 0, low: node), epoch: 1), counter: 1),
                timestamp: HybridTimestamp(rawValue: 9), expiry: expiry,
                content: .value(ByteBuffer(repeating: 7, count: byteCount), contentType: "")))
    }

    private func store(_ object: Object, as key: ByteBuffer, in log: KeyedLog) throws -> IndexEntry {
        var batch = Batch(reader: log.reader)
        batch.put(object, epoch: 1, token: 5, key: key, replacing: nil)
        batch.records.attachValues()
        try log.engine.append(batch.records, durability: .sync)
        return log.reader.entries(of: 5)[0]
    }

    @Test func `a narrow prefix reads no record, and at most two blocks of each table`() throws {
        let log = try KeyedLog { $0.segmentByteCount = 128 << 10 }
        let keys = numberedKeys(0..<4000)
        // Each segment has keys from the whole range.
        try log.set(keys.indices.map { keys[$0 * 1237 % 4000] }, valueCount: 40)
        _ = try log.reader.keys(in: .all, isReversed: false, limit: 1) { _ in true }
        let (prefix, due, tables) = (ByteBuffer(string: "key/00123"), Array(keys[1230..<1240]), try log.tables.count)
        try #require(tables >= 3)
        let listing = try log.reads(listing: due, in: KeyRange(prefix: prefix))
        let search = log.meter.reads {
            #expect(log.reader.tokens(withPrefix: prefix, from: 0) == due.map(token).sorted())
        }
        for reads in [listing, search] {
            #expect(reads.ofSegments.isEmpty)
            #expect((tables...2 * tables).contains(reads.count) && reads.allSatisfy { $0.byteCount < 6 << 10 })
        }
        #expect(try log.reads(listing: [], in: KeyRange(prefix: ByteBuffer(string: "z"))).isEmpty)
        let beyond = log.meter.reads {
            #expect(log.reader.tokens(withPrefix: prefix, from: 0, after: 4000) == [])
        }
        #expect(beyond.isEmpty)
    }

    @Test func `a prefix that most keys have is left to the index`() throws {
        let log = try KeyedLog { $0.segmentByteCount = 1 << 20 }
        try log.set(numberedKeys(0..<5000), valueCount: 0)
        #expect(log.reader.tokens(withPrefix: ByteBuffer(string: "key/"), from: 0) == nil)
        #expect(log.reader.tokens(withPrefix: ByteBuffer(), from: 0) == nil)
        #expect(log.reader.tokens(withPrefix: ByteBuffer(string: "key/0001"), from: 0)?.count == 100)
    }

    @Test func `small pages of a prefix with many keys are left to the index`() throws {
        let log = try KeyedLog { $0.segmentByteCount = 4 << 20 }
        try log.set(numberedKeys(0..<5000, prefix: "a") + numberedKeys(0..<36_000), valueCount: 0)
        #expect(log.reader.tokens(withPrefix: ByteBuffer(string: "a"), from: 0, forPageOf: 10) == nil)
        #expect(log.reader.tokens(withPrefix: ByteBuffer(string: "a"), from: 0, forPageOf: 1000)?.count == 5000)
    }

    @Test func `a search that can use the index does not build many tables`() throws {
        let (log, prefix) = (try KeyedLog { $0.segmentByteCount = 16 << 10 }, ByteBuffer(string: "key/00001"))
        log.engine.tables.withLock { $0.optionalByteLimit = 32 << 10 }
        try log.set(numberedKeys(0..<1000))
        let reads = log.meter.reads { #expect(log.reader.tokens(withPrefix: prefix, from: 0) == nil) }
        #expect(reads.isEmpty)
        log.reader.buildKeyTables(byteLimit: .max)
        #expect(log.reader.tokens(withPrefix: prefix, from: 0)?.count == 10)

        // Only readers build the tables of segments that are mostly garbage.
        for _ in 0..<100 { try log.set(numberedKeys(0..<10)) }
        #expect(log.reader.tokens(withPrefix: prefix, from: 0)?.count == 10)
    }

    @Test func `a listing reads only the part of the last segment that is new`() throws {
        let log = try KeyedLog()
        let keys = numberedKeys(0..<31)
        try log.set(keys.dropLast())
        _ = try log.reader.listing()
        try log.set(keys.suffix(1))
        #expect(try log.reads(listing: keys).byteCount < 256)
    }

    @Test func `a build skips large values`() throws {
        let log = try KeyedLog { $0.segmentByteCount = 4 << 20 }
        let keys = numberedKeys(0..<30)
        try log.set(keys, valueCount: 100_000)
        #expect(try log.reads(listing: keys).byteCount < 400_000)
    }

    @Test(arguments: [0, 1_900_000_000_123] as [UInt64], [5, 4096])
    func `an outline has all of a large object but its bytes, and does not read them`(expiry: UInt64, keyCount: Int)
        throws
    {
        let (log, key) = (try KeyedLog(), ByteBuffer(repeating: 0x6b, count: keyCount))
        let entry = try store(value(byteCount: 200_000, expiry: expiry), as: key, in: log)
        let reads = log.meter.reads {
            let outline = log.reader.outline(of: entry)
            #expect(outline?.key == key && outline?.object == value(byteCount: 0, expiry: expiry))
        }
        #expect(reads.byteCount <= (keyCount == 5 ? 4 << 10 : 13 << 10))
    }

    @Test func `an object with siblings has only a key in its outline`() throws {
        let log = try KeyedLog()
        var object = value(byteCount: 5000)
        object.merge(value(of: 2, byteCount: 5000))
        let outline = log.reader.outline(of: try store(object, as: key, in: log))
        #expect(outline?.key == key && outline?.object == nil)
    }

    @Test func `a record that is small, replaced or damaged has no outline`() throws {
        let log = try KeyedLog()
        #expect(log.reader.outline(of: try store(value(byteCount: 10), as: key, in: log)) == nil)
        let replaced = try store(value(byteCount: 5000), as: key, in: log)
        _ = try store(value(byteCount: 10), as: key, in: log)
        #expect(log.reader.outline(of: replaced) == nil)

        let other = try KeyedLog()
        let damaged = try store(value(byteCount: 5000), as: key, in: other)
        try other.damage(Key(key.readableBytesView))
        #expect(other.reader.outline(of: damaged) == nil)
    }

    @Test func `a flipped bit before the value never gives an outline another context or second of expiry`() throws {
        let (log, path) = (try KeyedLog(), "node/" + FileName.segment(1))
        let object = value(byteCount: 5000, expiry: 1_900_000_000_123)
        let entry = try store(object, as: key, in: log)
        let start = try #require(log.disk.contents(of: path)?.readableBytesView.firstRange(of: "large".utf8)).upperBound
        var rejected = 0
        for bit in 0..<8 * 48 {
            log.disk.flipBits(1 << (bit % 8), in: path, at: start + bit / 8)
            defer { log.disk.flipBits(1 << (bit % 8), in: path, at: start + bit / 8) }
            guard let found = log.reader.outline(of: entry)?.object else {
                rejected += 1
                continue
            }
            #expect(found.context == object.context, "bit \(bit)")
            #expect(found.siblings.map { $0.expiry / 1000 } == [1_900_000_000], "bit \(bit)")
        }
        #expect(rejected > 8 * 20)
    }
}
