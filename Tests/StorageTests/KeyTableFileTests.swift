import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

@Suite("The files of key tables")
struct KeyTableFileTests {
    private let keys = numberedKeys(0..<200)
    private let path = "node/" + FileName.keyTable(1)

    /// Returns a log in which all segments but the last have their tables.
    private func log(of keys: [Key], valueCount: Int = 100) throws -> KeyedLog {
        let log = try KeyedLog()
        try log.set(keys, valueCount: valueCount)
        log.reader.buildKeyTables(byteLimit: .max)
        try #require(try log.tables == log.segments.dropLast() && log.tables.contains(1))
        return log
    }

    @Test func `writes alone make no table, and a build stops at its limit`() throws {
        let log = try KeyedLog()
        try log.set(keys)
        #expect(try log.tables == [])
        log.reader.buildKeyTables(byteLimit: 1)
        #expect(try log.tables == [1])
        log.reader.buildKeyTables(byteLimit: 1)
        #expect(try log.tables == [1, 2])
    }

    @Test func `after any truncation or flipped byte, the listing is right and the file is built again`() throws {
        let keys = numberedKeys(0..<11, prefix: "")
        let log = try log(of: keys, valueCount: 720)
        let good = try #require(log.disk.contents(of: path))
        var variants = (0..<good.readableBytes).compactMap { good.getSlice(at: 0, length: $0) }
        for index in 0..<good.readableBytes {
            var bytes = Key(good.readableBytesView)
            bytes[index] ^= 1 << (index % 8)
            variants.append(ByteBuffer(bytes: bytes))
        }
        variants += [
            ByteBuffer(repeating: 0, count: good.readableBytes), ByteBuffer(bytes: good.readableBytesView + [0]),
        ]
        for (index, variant) in variants.enumerated() {
            log.disk.overwrite(path, with: variant)
            // This is all that a start means to the tables.
            log.engine.tables.withLock { $0 = SegmentTables() }
            #expect(try log.reader.listing() == keys, "variant \(index)")
            #expect(log.disk.contents(of: path) == good, "variant \(index)")
        }
    }

    enum Mishap: CaseIterable {
        case missing, flipped, empty, unreadable, ofAnotherSegment
    }

    @Test(arguments: Mishap.allCases, [false, true])
    func `a spoilt file is built again, while it is in use or after a start`(mishap: Mishap, restarts: Bool) throws {
        var log = try log(of: keys)
        let good = log.disk.contents(of: path)
        #expect(try log.reader.listing() == keys)
        switch mishap {
        case .missing: try log.disk.unlink(path)
        case .flipped: log.disk.flipBits(1, in: path, at: 10)
        case .empty: log.disk.overwrite(path, with: ByteBuffer())
        case .unreadable: log.disk.setUnreadable(0..<1, in: path)
        case .ofAnotherSegment:
            log.disk.overwrite(path, with: try #require(log.disk.contents(of: "node/" + FileName.keyTable(2))))
        }
        if restarts { log = try log.restarted() }
        #expect(try log.reader.listing() == keys)
        #expect(log.disk.contents(of: path) == good)
    }

    @Test(arguments: [false, true]) func `the files of deleted segments are removed`(restarts: Bool) throws {
        var log = try log(of: keys)
        try log.set(Array(keys[..<150]), valueCount: nil)
        try log.compact()
        try #require(try !log.segments.contains(1))
        if restarts { log = try log.restarted() }
        log.reader.buildKeyTables(byteLimit: 0)
        #expect(try Set(log.tables).isSubset(of: log.segments))
        #expect(try log.reader.listing() == Array(keys[150...]))
    }

    @Test func `a snapshot has no tables, and lists the same keys`() throws {
        let log = try log(of: keys)
        try log.engine.snapshot(into: "copy")
        #expect(try log.disk.list("copy").compactMap(FileName.keyTableNumber) == [])
        let copy = try LogEngine(log.disk, directory: "copy", configuration: Harness.configuration(1))
        #expect(try ObjectReader(engine: copy).listing() == keys)
    }

    @Test func `a closed engine writes no table`() throws {
        let log = try KeyedLog()
        try log.set(keys)
        try log.engine.close()
        log.reader.buildKeyTables(byteLimit: .max)
        #expect(throws: StorageFailure.closed) { try log.reader.listing() }
        #expect(try log.tables == [])
    }

    @Test(arguments: [0, 64 << 10]) func `a full disk lists its keys, and gets tables later`(reserve: Int) throws {
        let log = try KeyedLog { $0.reservedByteCount = reserve }
        try log.set(keys)
        log.disk.setCapacity(log.disk.usedBytes + 10)
        log.reader.buildKeyTables(byteLimit: .max)
        #expect(try log.reader.listing(limit: 70) == keys)
        #expect(try log.tables == [])
        log.disk.setCapacity(.max)
        // After a failure, 60 builds are skipped.
        for _ in 0...60 { log.reader.buildKeyTables(byteLimit: .max) }
        #expect(try log.tables == log.segments.dropLast())
    }

    @Test func `tables leave the reserve free, also if the last segment has room`() throws {
        let reserve = 64 << 10
        let log = try KeyedLog { $0.reservedByteCount = reserve }
        let keys = numberedKeys(0..<210)
        try log.set(keys)
        log.disk.setCapacity(log.disk.usedBytes + reserve)
        #expect(try log.reader.listing() == keys)
        #expect(try log.disk.space("node").free >= reserve)
    }

    @Test func `after a failure of any single call, a listing is right or fails, and the next is right`() throws {
        let keys = numberedKeys(0..<11)
        var (offset, hasFailed) = (0, true)
        while hasFailed {
            let log = try KeyedLog()
            try log.set(keys, valueCount: 720)
            let target = log.disk.callCount + offset
            log.disk.setFaults { $0.index == target ? .error(code: 5) : nil }
            #expect((try? log.reader.listing()) ?? keys == keys, "call \(offset)")
            (offset, hasFailed) = (offset + 1, log.disk.callCount > target)
            log.disk.setFaults(nil)
            #expect(try log.reader.listing() == keys, "call \(offset - 1)")
        }
        #expect(offset > 5)
    }

    // MARK: - Damage to the log

    @Test(arguments: [3, 197]) func `a record with a damaged head is unknown until it is dropped`(index: Int) throws {
        let log = try KeyedLog()
        try log.set(keys)
        try log.damage(keys[index])
        let (lost, others) = (token(of: keys[index]), keys.filter { $0 != keys[index] })
        let elsewhere = KeyRange(prefix: ByteBuffer(string: "other"))
        #expect(try log.reader.listing() == others)
        #expect(try log.reader.keys(in: elsewhere, isReversed: false, limit: 1) { _ in true }.unknown == [lost])
        #expect(try log.reader.keys(in: .all, isReversed: false, limit: 1) { $0 != lost }.unknown == [])
        #expect(log.reader.tokens(withPrefix: elsewhere.start, from: 0) == [lost])
        var batch = WriteBatch()
        batch.drop(unreadable: log.reader.entries(of: lost)[0], in: .objects)
        try log.engine.append(batch, durability: .sync)
        #expect(try log.reader.keys(in: .all, isReversed: false, limit: 1) { _ in true }.unknown == [])
    }

    @Test func `a record with a damaged head is still unknown after a start`() throws {
        var log = try KeyedLog()
        try log.set(keys)
        try log.damage(keys[3])
        log.reader.buildKeyTables(byteLimit: .max)
        #expect(try !log.tables.contains(1))
        log = try log.restarted()
        let page = try log.reader.keys(in: .all, isReversed: false, limit: 1000) { _ in true }
        #expect(page.unknown == [token(of: keys[3])] && page.keys.count == 199)
    }

    @Test func `a table still has the key of a record that is damaged later`() throws {
        let log = try log(of: keys)
        try log.damage(keys[3])
        #expect(try log.reader.listing() == keys)
    }

    @Test func `keys in a bad sector are unknown until it can be read again`() throws {
        let log = try KeyedLog()
        try log.set(keys)
        let segment = "node/" + FileName.segment(1)
        log.disk.setUnreadable(512..<1024, in: segment)
        let page = try log.reader.keys(in: .all, isReversed: false, limit: 1000) { _ in true }
        #expect(!page.unknown.isEmpty)
        #expect((page.keys.map { $0.entries[0].token } + page.unknown).sorted() == keys.map(token).sorted())
        log.disk.setReadable(segment)
        #expect(try log.reader.listing() == keys)
    }
}
