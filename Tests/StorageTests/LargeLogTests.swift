import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

/// What a log costs at one and ten times its size.
@Suite struct LargeLogTests {
    private func log(keys: Int, on disk: VirtualFileSystem = VirtualFileSystem()) throws -> KeyedLog {
        let log = try KeyedLog(on: disk) {
            ($0.indexedDropCount, $0.openSegmentLimit, $0.closingCheckpointByteCounts) = (8, 8, 1 << 10...64 << 10)
        }
        try log.set(numberedKeys(0..<keys))
        return log
    }

    @Test(arguments: [500, 5000]) func `deleted keys leave the index at once, and stay out of it`(count: Int) throws {
        var log = try log(keys: count)
        try log.set(numberedKeys(0..<count * 3 / 10), valueCount: nil)
        // A start cannot know that the last batch is on disk, and takes its drops back to write them again.
        for lastBatch in [0, 10] {
            #expect(log.engine.catalog.withLock { $0.entryCount } <= count * 7 / 10 + max(8, count / 128) + lastBatch)
            log.disk.endProcess()
            log = try self.log(keys: 0, on: log.disk)
        }
        #expect(log.engine.statistics.records == count * 7 / 10)
    }

    @Test(arguments: [1, 4]) func `a log shrinks with its data, although it is never idle`(stride: Int) throws {
        let log = try log(keys: 3000)
        try log.compact()
        let before = log.engine.statistics.logBytes
        try log.set((0..<750).flatMap { numberedKeys($0 * stride..<$0 * stride + 1) }, valueCount: nil)
        try log.compact()
        #expect(log.engine.statistics.logBytes < before * 85 / 100)
        try log.engine.close()
        for name in try log.disk.list("node") where FileName.isCheckpoint(name) { try log.disk.unlink("node/" + name) }
        #expect(try self.log(keys: 0, on: log.disk).engine.statistics.records == 2250)
    }

    @Test(arguments: [500, 5000]) func `few files are open`(count: Int) throws {
        let first = try log(keys: count)
        #expect(first.meter.mostOpenFiles <= 10)
        try first.engine.close()
        let log = try log(keys: 0, on: first.disk)
        for key in numberedKeys(0..<count) {
            try #require(try log.engine.get(.objects, token: token(of: key), key: ByteBuffer(bytes: key)) != nil)
        }
        try log.set(numberedKeys(0..<count), valueCount: nil)
        try log.compact()
        #expect(log.meter.mostOpenFiles <= 12 && log.engine.statistics.segments < 4)
    }

    @Test func `a reader gets a record that it has found before its closed segment was deleted`() throws {
        let log = try log(keys: 500)
        let file = log.engine.catalog.withLock { $0.segments[0].file }
        // With nothing live in it, compaction does not read it.
        try log.set(numberedKeys(0..<100))
        try log.compact()
        for key in numberedKeys(100..<500) {
            _ = try log.engine.get(.objects, token: token(of: key), key: ByteBuffer(bytes: key))
        }
        #expect(try log.segments.first != 1 && file.read(8, at: 0) == ByteBuffer(string: "toystore"))
    }

    @Test(arguments: [500, 5000]) func `a stop costs what has changed`(count: Int) throws {
        let log = try log(keys: count)
        try log.engine.checkpoint()
        try log.set(numberedKeys(0..<10), valueCount: 7)
        let before = log.meter.writtenBytes
        try log.engine.close()
        #expect(try log.meter.writtenBytes - before < 100 + 20 * log.segments.count)
        let next = try self.log(keys: 0, on: log.disk)
        #expect(next.engine.recovery.wasClean && next.engine.recovery.recordsReplayed == 10)
        #expect(1..<2000 ~= next.engine.bytesAfterCheckpoint)
    }

    @Test(arguments: [(1000, true), (5000, false)])
    func `a stop writes a checkpoint after much log, unless that would take long`(count: Int, writes: Bool) throws {
        let log = try log(keys: count)
        try log.engine.close()
        #expect(try log.disk.list("node").contains(where: FileName.isCheckpoint) == writes)
    }

    @Test func `a damaged drop keeps its segment until the records that it hides are gone`() throws {
        let log = try log(keys: 500)
        let keys = numberedKeys(0..<20)
        try log.set(keys, valueCount: nil)
        let number = try #require(try log.segments.last)
        try log.engine.checkpoint()
        try log.set(numberedKeys(500..<600))
        let path = "node/" + FileName.segment(number)
        let place = try #require(log.disk.contents(of: path)?.readableBytesView.firstRange(of: keys[19]))
        log.disk.flipBits(1, in: path, at: place.lowerBound)
        log.engine.noteFailedRead(of: number, .damaged)
        try log.compact()
        #expect(try log.segments.allSatisfy { $0 > number })
    }

    @Test func `the search for a segment is not repeated for each write`() throws {
        let log = try log(keys: 5000)
        try log.compact()
        // Compaction takes a segment without live bytes as soon as it looks.
        log.engine.catalog.withLock { $0.segments[3].liveBytes = 0 }
        try log.set(numberedKeys(4990..<4991), valueCount: 0)
        #expect(try !log.engine.compactStep(budget: 1).hasMore && log.segments.contains(4))
    }
}
