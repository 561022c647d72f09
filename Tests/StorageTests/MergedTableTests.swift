import StateMachines
import Testing
import VirtualDisk

@testable import Storage

@Suite struct MergedTableTests {
    /// Returns a log with ten keys in each segment, which lie all over the order.
    private func log(segments: Int) throws -> (log: KeyedLog, keys: [Key]) {
        let (log, keys) = (try KeyedLog(), numberedKeys(0..<10 * segments))
        try log.set(
            (0..<segments).flatMap { stride(from: $0, to: keys.count, by: segments).map { keys[$0] } }, valueCount: 700)
        log.reader.buildKeyTables(byteLimit: .max)
        return (log, keys)
    }

    private func mergedFiles(of log: KeyedLog) throws -> [String] {
        try log.disk.list("node").filter { $0.hasSuffix(".merged") }.map { "node/" + $0 }
    }

    @Test(arguments: [60, 600]) func `a short listing reads few tables, also after a start`(segments: Int) throws {
        let (first, keys) = try log(segments: segments)
        let log = try first.restarted()
        let range = KeyRange(start: ByteBuffer(bytes: keys[300]), end: ByteBuffer(bytes: keys[310]))
        _ = try log.reads(listing: keys)
        #expect(try log.reads(listing: Array(keys[300..<310]), in: range).count <= 20)
        #expect(try log.tables.count + mergedFiles(of: log).count <= 20)
    }

    @Test func `the keys of deleted segments leave the tables`() throws {
        let (log, keys) = try log(segments: 60)
        func byteCount() throws -> Int {
            try mergedFiles(of: log).reduce(0) { $0 + (log.disk.contents(of: $1)?.readableBytes ?? 0) }
        }
        let before = try byteCount()
        let gone = keys.indices.filter { $0 % 60 % 4 != 0 }
        try log.set(gone.map { keys[$0] }, valueCount: nil)
        try log.compact()
        log.reader.buildKeyTables(byteLimit: .max)
        #expect(try byteCount() < before / 2)
        _ = try log.reads(listing: stride(from: 0, to: 600, by: 4).map { keys[$0] })
    }

    @Test(arguments: [false, true]) func `a damaged table is built again`(isDirectory: Bool) throws {
        let (first, keys) = try log(segments: 60)
        let path = try #require(try mergedFiles(of: first).first)
        first.disk.flipBits(1, in: path, at: isDirectory ? (first.disk.contents(of: path)?.readableBytes ?? 0) - 20 : 0)
        _ = try first.restarted().reads(listing: keys)
    }

    @Test func `a start that finds damage removes the merged tables`() throws {
        let (first, keys) = try log(segments: 60)
        try #require(try !mergedFiles(of: first).isEmpty)
        try first.damage(keys[5])
        first.disk.endProcess()
        let log = try KeyedLog(on: first.disk)
        _ = try? log.reader.listing()
        #expect(try mergedFiles(of: log).isEmpty)
    }

    @Test func `the segment that is being written is not merged`() throws {
        let (log, keys) = (try KeyedLog(), numberedKeys(0..<400))
        var count = 0
        while try log.segments.last != 0x1f {
            try log.set([keys[count]], valueCount: 700)
            count += 1
        }
        log.reader.buildKeyTables(byteLimit: .max)
        _ = try log.reads(listing: Array(keys[..<count]))
        try log.set([keys[count]])
        _ = try log.reads(listing: Array(keys[...count]))
    }

    @Test func `the table of another store is not believed`() throws {
        let (other, _) = try log(segments: 60)
        let (log, keys) = (try KeyedLog { $0.seed = 9 }, numberedKeys(0..<600, prefix: "own/"))
        try log.set(keys, valueCount: 700)
        for path in try mergedFiles(of: other) {
            try log.disk.createFile(path).write([try #require(other.disk.contents(of: path))], at: 0)
        }
        _ = try log.reads(listing: keys)
    }

    @Test func `a key that a buffered drop has removed is listed if a power failure brings it back`() throws {
        for seed: UInt64 in 1...8 {
            let (log, keys) = (try KeyedLog(), numberedKeys(0..<400))
            try log.set(keys, valueCount: 700)
            var batch = WriteBatch()
            batch.drop(.objects, token: token(of: keys[0]), key: ByteBuffer(bytes: keys[0]))
            try log.engine.append(batch, durability: .none)
            log.reader.buildKeyTables(byteLimit: .max)
            var generator = SeededGenerator(seed: seed)
            log.disk.crash(using: &generator)
            let next = try KeyedLog(on: log.disk)
            #expect(try next.reader.listing().count == next.engine.statistics.records)
        }
    }

    @Test func `a failure or a crash at any call of a merge loses no key`() throws {
        let (prepared, keys) = (try KeyedLog(), numberedKeys(0..<200))
        try prepared.set(keys, valueCount: 700)
        _ = try prepared.reads(listing: keys)
        try prepared.engine.close()
        for index in 0... {
            let log = try KeyedLog(on: prepared.disk.image())
            let target = log.disk.callCount + index
            log.disk.setFaults { $0.index == target ? .error(code: 5) : nil }
            log.reader.buildKeyTables(byteLimit: .max)
            log.disk.setFaults(nil)
            guard log.disk.callCount > target else { return #expect(try index > 20 && !mergedFiles(of: log).isEmpty) }
            _ = try log.reads(listing: keys)
            var generator = SeededGenerator(seed: UInt64(index))
            log.disk.crash(using: &generator)
            _ = try KeyedLog(on: log.disk).reads(listing: keys)
        }
    }
}
