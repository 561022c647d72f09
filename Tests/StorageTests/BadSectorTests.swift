import StateMachines
import Storage
import Synchronization
import Testing
import VirtualDisk

@Suite("Sectors that the disk refuses to read")
struct BadSectorTests {
    private let keys = 0..<100

    @Test(
        "only their records are damaged, and once these are written again the segment is gone",
        arguments: [0..<512, 512..<1024, 0..<8192], [false, true])
    func replaced(sectors: Range<Int>, isBeingWritten: Bool) throws {
        let log = try SmallLog()
        try log.set(keys, to: 5)
        let segments = try log.files("segment")
        let bad = try #require(isBeingWritten ? segments.last : segments.first)
        log.disk.setUnreadable(sectors, in: bad)
        let failing = keys.filter { log.read($0) != .success(5) }
        try #require(!failing.isEmpty)
        try log.compact()
        #expect(keys.filter { log.read($0) != .success(5) } == failing)
        #expect(failing.allSatisfy { log.read($0) == .failure(.damaged) })
        #expect(log.engine.statistics.damagedRecords == failing.count)
        let first = ModelKey(space: .objects, number: failing[0]).bytes
        #expect(try log.engine.getIfCached(.objects, token: UInt64(failing[0]) << 32, key: first) == .wouldBlock)
        #expect(log.engine.takeDamage().flatMap(\.tokens) == failing.map { UInt64($0) << 32 })

        try log.set(failing, to: 5)
        try log.compact()
        #expect(try !log.files("segment").contains(bad) && log.engine.statistics.damagedRecords == 0)
        log.disk.endProcess()
        let again = try SmallLog(on: log.disk)
        #expect(keys.allSatisfy { again.read($0) == .success(5) } && again.engine.lossSequence == 0)
    }

    @Test("a record that was damaged before its sector became unreadable can be replaced")
    func damagedEarlier() throws {
        let log = try SmallLog()
        try log.set(keys, to: 5)
        let bad = try #require(try log.files("segment").first)
        try #require(log.disk.flipBits(1, in: bad, at: 400))
        let damaged = try #require(keys.first { log.read($0) == .failure(.damaged) })
        try log.compact()
        log.disk.setUnreadable(0..<1024, in: bad)
        _ = log.read(damaged)
        try log.compact()
        #expect(log.read(damaged) == .failure(.damaged))
        let token = UInt64(damaged) << 32
        let entry = try #require(log.engine.scan(.objects, tokens: token...token, after: nil, limit: 1).first)
        #expect(!log.engine.isGivenUp(entry, in: .objects), "a handover would wait for it to become readable")
        try log.set([damaged], to: 6)
        try log.compact()
        #expect(try !log.files("segment").contains(bad) && log.read(damaged) == .success(6))
    }

    @Test("a replaced record that the start could not read goes without another start", arguments: [false, true])
    func twin(isReadableAgain: Bool) throws {
        var log = try SmallLog()
        try log.set(keys, to: 5)
        try log.engine.checkpoint()
        try log.set([0], to: 6)
        let bad = try #require(try log.files("segment").first)
        log.disk.setUnreadable(0..<512, in: bad)
        log.disk.endProcess()
        log = try SmallLog(on: log.disk)
        try #require(log.engine.scan(.objects, tokens: 0...0, after: nil, limit: 9).count == 2)
        if isReadableAgain { log.disk.setReadable(bad) }
        try log.compact()
        #expect(log.engine.scan(.objects, tokens: 0...0, after: nil, limit: 9).count == 1)
        #expect(log.read(0) == .success(6))
    }

    @Test("a start after a crash knows that a record was restored")
    func crashWhileRestoring() throws {
        var log = try SmallLog()
        try log.set(keys, to: 5)
        try log.engine.checkpoint()
        let bad = try #require(try log.files("segment").first)
        log.disk.setUnreadable(0..<512, in: bad)
        for number in 0..<3 {
            _ = log.read(number)
            try log.compact()
            try log.set([number], to: 5)
            log.disk.endProcess()
            log = try SmallLog(on: log.disk)
        }
        try log.compact()
        #expect(try !log.files("segment").contains(bad) && keys.allSatisfy { log.read($0) == .success(5) })
    }

    @Test("a start that cannot read a replaced record leaves its segment to compaction")
    func replacedBeforeStart() throws {
        var log = try SmallLog()
        try log.set(keys, to: 5)
        try log.engine.checkpoint()
        try log.set([0], to: 6)
        log.disk.setUnreadable(0..<512, in: try #require(try log.files("segment").first))
        log.disk.endProcess()
        log = try SmallLog(on: log.disk)
        try #require(log.read(1) != .success(5) && !log.engine.recovery.isPartial)
        try log.compact()
        #expect(log.read(0) == .success(6) && log.read(1) == .failure(.damaged))
    }

    @Test("a replaced record that a start could not read does not get into a checkpoint")
    func replacedAndReadable() throws {
        var log = try SmallLog()
        try log.set(keys, to: 5)
        try log.engine.checkpoint()
        try log.set([0], to: 6)
        let bad = try #require(try log.files("segment").first)
        log.disk.endProcess()
        log.disk.setFaults { $0.operation == .read && $0.path == bad ? .error(code: 5) : nil }
        log = try SmallLog(on: log.disk)
        try #require(log.engine.statistics.records == keys.count + 1)
        log.disk.setFaults(nil)
        try log.engine.checkpoint()
        log.disk.endProcess()
        #expect(try SmallLog(on: log.disk).engine.statistics.records == keys.count)
    }

    @Test("a record that was given up is saved if it can be read after all", arguments: [false, true])
    func readableAgain(isScanned: Bool) throws {
        let log = try SmallLog()
        try log.set(keys, to: 5)
        let bad = try #require(try log.files("segment").first)
        log.disk.setFaults { $0.operation == .read && $0.path == bad ? .error(code: 5) : nil }
        _ = log.read(0)
        try log.compact()
        #expect(log.read(0) == .failure(.damaged))
        log.disk.setFaults(nil)
        if isScanned {
            _ = try log.engine.read(log.engine.scan(.objects, tokens: 0...0, after: nil, limit: 1), in: .objects)
        } else {
            #expect(log.read(0) == .success(5))
        }
        try log.compact()
        #expect(try !log.files("segment").contains(bad) && log.engine.statistics.damagedRecords == 0)
        #expect(keys.allSatisfy { log.read($0) == .success(5) })
    }

    @Test("a few failed reads in a row give up nothing", arguments: 1...4)
    func transient(failures: Int) throws {
        let log = try SmallLog()
        try log.set(keys, to: 5)
        let left = Mutex(failures)
        log.disk.setFaults { call in
            guard call.operation == .read, call.path.hasSuffix(".log") else { return nil }
            return left.withLock { left in
                left -= 1
                return left >= 0 ? .error(code: 5) : nil
            }
        }
        _ = log.read(0)
        try log.compact()
        #expect(log.engine.statistics.damagedRecords == 0 && keys.allSatisfy { log.read($0) == .success(5) })
    }

    @Test("nothing is given up while the disk fails as a whole", arguments: [false, true])
    func outage(isManifestCached: Bool) throws {
        let log = try SmallLog()
        try log.set(keys, to: 5)
        log.disk.setFaults { call in
            let isCached = isManifestCached && call.path.hasSuffix("MANIFEST")
            return call.operation == .read && !isCached || call.operation == .dataSync ? .error(code: 5) : nil
        }
        _ = log.read(0)
        try? log.compact()
        #expect(log.engine.statistics.damagedRecords == 0 && log.read(0) != .failure(.damaged))
    }

    @Test("a segment with too many bad records is tried only once")
    func tooMany() throws {
        let log = try SmallLog()
        var batch = WriteBatch()
        for number in 0..<1100 {
            let key = ModelKey(space: .objects, number: number).bytes
            batch.put(.objects, token: UInt64(number) << 32, key: key, value: ByteBuffer(), hash: 1)
        }
        try log.engine.append(batch, durability: .sync)
        let reads = Mutex(0)
        log.disk.setFaults { call in
            guard call.operation == .read, call.path.hasSuffix(".log") else { return nil }
            reads.withLock { $0 += 1 }
            return .error(code: 5)
        }
        _ = log.read(0)
        for _ in 0..<100 { try log.compact() }
        #expect(log.engine.statistics.damagedRecords == 0 && reads.withLock { $0 } < 1100)
    }

    @Test("a hint that was given up stays beside that for another recipient")
    func hints() throws {
        let log = try SmallLog()
        func hint(for recipient: UInt64) throws {
            var batch = WriteBatch()
            let key = ByteBuffer(string: "\(recipient)")
            batch.put(.hints, token: 7, key: key, value: ByteBuffer(), hash: recipient, mayRepeat: true)
            try log.engine.append(batch, durability: .sync)
        }
        try hint(for: 1)
        log.disk.setUnreadable(0..<512, in: try #require(try log.files("segment").first))
        _ = try? log.engine.get(.hints, token: 7, key: ByteBuffer(string: "1"))
        try log.compact()
        for recipient in [2, 2, 1] as [UInt64] {
            try hint(for: recipient)
            #expect(log.engine.usage(of: .hints, tokens: 7...7).records == 2)
        }
    }
}
