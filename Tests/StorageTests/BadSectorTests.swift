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
        #expect(log.engine.takeDamage().flatMap(\.tokens) == failing.map { UInt64($0) << 32 })

        try log.set(failing, to: 5)
        try log.compact()
        #expect(try !log.files("segment").contains(bad) && log.engine.statistics.damagedRecords == 0)
        log.disk.endProcess()
        let again = try SmallLog(on: log.disk)
        #expect(keys.allSatisfy { again.read($0) == .success(5) } && again.engine.lossSequence == 0)
    }

    @Test("a record that was given up is saved if it can be read after all")
    func readableAgain() throws {
        let log = try SmallLog()
        try log.set(keys, to: 5)
        let bad = try #require(try log.files("segment").first)
        log.disk.setFaults { $0.operation == .read && $0.path == bad ? .error(code: 5) : nil }
        _ = log.read(0)
        try log.compact()
        #expect(log.read(0) == .failure(.damaged))
        log.disk.setFaults(nil)
        #expect(log.read(0) == .success(5))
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
}
