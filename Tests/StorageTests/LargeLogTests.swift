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

    @Test func `a start keeps a drop that waits for the segment before its key's next value`() throws {
        let first = try KeyedLog { $0.indexedDropCount = 0 }
        let key = numberedKeys(0..<1)
        try first.set(key + numberedKeys(1..<10))
        while try first.segments.last == 1 { try first.set(numberedKeys(10..<11)) }
        try first.set(key, valueCount: nil)
        try first.set(key)
        try #require(try first.segments == [1, 2])
        first.disk.endProcess()
        #expect(try KeyedLog(on: first.disk).engine.catalog.withLock { $0.totals.unindexedBytes } > 0)
    }

    @Test func `a start beside damage keeps all drops in the index`() throws {
        let first = try KeyedLog()
        try first.set(numberedKeys(0..<200))
        try first.set(numberedKeys(0..<20), valueCount: nil)
        try first.set(numberedKeys(200..<300))
        try first.damage(numberedKeys(100..<101)[0])
        first.disk.endProcess()
        let log = try KeyedLog(on: first.disk) { $0.indexedDropCount = 0 }
        #expect(log.engine.catalog.withLock { $0.entryCount - $0.recordCount } == 20)
    }

    @Test func `a segment that is nearly all garbage passes on its unindexed drops`() throws {
        let (log, keys) = (try KeyedLog { $0.indexedDropCount = 0 }, numberedKeys(0..<26))
        for key in keys[..<24] + repeatElement(keys[25], count: 4) { try log.set([key], valueCount: 560) }
        try log.set([keys[0]], valueCount: nil)
        try log.set([keys[24]], valueCount: 0)
        let number = try #require(try log.segments.last)
        for _ in 0..<100 { try log.set([keys[25]], valueCount: 560) }
        try log.compact()
        let remaining = try log.segments
        try #require(remaining.first == 1 && !remaining.contains(number), "\(remaining)")
        log.disk.endProcess()
        #expect(try KeyedLog(on: log.disk).reader.listing() == Array(keys[1...]))
    }

    @Test func `a start does not gather the drops in its index`() throws {
        let first = try log(keys: 2000)
        try first.set(numberedKeys(0..<600), valueCount: nil)
        first.disk.endProcess()
        var configuration = Harness.configuration(1)
        configuration.indexedDropCount = 8
        var recovery = Recovery(first.disk, directory: "node", configuration)
        let names = try first.disk.list("node")
        recovery.openSegments(try #require(try recovery.readManifest(names)))
        for index in recovery.catalog.segments.indices {
            let isLast = index == recovery.catalog.segments.count - 1
            recovery.replay(index, from: SegmentHeader.byteCount, isOpen: isLast)
        }
        let counts = (recovery.catalog.recordCount, recovery.catalog.entryCount)
        #expect(counts.0 == 1400 && counts.1 <= 1400 + 2000 / 128)
    }

    @Test func `the manifest announces unindexed drops before a later batch is written`() throws {
        let log = try KeyedLog { $0.indexedDropCount = 0 }
        try log.set(numberedKeys(0..<100))
        let segments = try log.segments
        try log.set(numberedKeys(0..<1), valueCount: nil)
        try log.set(numberedKeys(0..<1), valueCount: 0)
        try #require(try log.segments == segments)
        #expect(log.disk.contents(of: "node/" + FileName.manifest)?.getInteger(at: 8, as: UInt32.self) == 3)
    }

    @Test func `a stop without a checkpoint leaves the files of a snapshot sealed`() throws {
        let first = try log(keys: 500)
        try first.engine.checkpoint()
        try first.engine.snapshot(into: "copy")
        let path = "copy/" + FileName.segment(try #require(try first.segments.last))
        let sealed = first.disk.contents(of: path)
        try first.engine.close()
        try log(keys: 0, on: first.disk).set(numberedKeys(0..<1), valueCount: 0)
        #expect(sealed != nil && first.disk.contents(of: path) == sealed)
    }

    @Test func `a lack of descriptors is not damage`() throws {
        let log = try log(keys: 500)
        let key = numberedKeys(0..<1)[0]
        func get() throws -> Record? {
            try log.engine.get(.objects, token: token(of: key), key: ByteBuffer(bytes: key))
        }
        let refusals = Mutex(3)
        log.disk.setFaults { call in
            guard call.operation == .open else { return nil }
            return refusals.withLock { exchange(&$0, with: $0 - 1) } > 0 ? .error(code: 24) : nil
        }
        #expect(throws: StorageFailure.busy) { try get() }
        #expect(try get() != nil && log.engine.takeDamage().isEmpty)
    }

    @Test func `one failed read does not keep a segment with unindexed drops`() throws {
        let (log, number) = try logWithLoneDrop()
        let hasFailed = Mutex(false)
        log.disk.setFaults { call in
            let isDue = call.operation == .read && call.path.hasSuffix(FileName.segment(number))
            return isDue && !hasFailed.withLock { exchange(&$0, with: true) } ? .error(code: 5) : nil
        }
        try log.compact()
        #expect(hasFailed.withLock { $0 })
        #expect(try log.segments.first == 1 && !log.segments.contains(number))
    }

    /// A log whose drop of the first key is not in the index, and is the only live record of its segment.
    private func logWithLoneDrop() throws -> (log: KeyedLog, segment: UInt32) {
        let log = try KeyedLog { $0.indexedDropCount = 0 }
        try log.set(numberedKeys(0..<100))
        for _ in 0..<20 { try log.set(numberedKeys(90..<100)) }
        try log.set(numberedKeys(0..<1), valueCount: nil)
        let number = try #require(try log.segments.last)
        for _ in 0..<50 { try log.set(numberedKeys(90..<100)) }
        return (log, number)
    }

    @Test func `a drop that cannot be read keeps its segment for as long as the value is in the log`() throws {
        let (log, number) = try logWithLoneDrop()
        let path = "node/" + FileName.segment(number)
        let place = try #require(log.disk.contents(of: path)?.readableBytesView.firstRange(of: numberedKeys(0..<1)[0]))
        log.disk.setUnreadable(place, in: path)
        for _ in 0..<300 {
            _ = try log.engine.compactStep(budget: 1 << 10)
            try #require(try log.segments.contains(number) || !log.segments.contains(1))
        }
        #expect(try !log.segments.contains(number))
    }

    @Test(arguments: [false, true]) func `an idle store shrinks its checkpoint in steps`(isInterrupted: Bool) throws {
        let log = try log(keys: 3000)
        try log.engine.checkpoint()
        try log.set(numberedKeys(0..<1000), valueCount: nil)
        log.engine.noteIdle()
        var hasDraft: Bool { log.engine.writer.withLock { $0.draft != nil } }
        while !hasDraft { try #require(try log.engine.compactStep(budget: 4 << 10).hasMore) }
        if isInterrupted { try log.set(numberedKeys(0..<1)) } else { try log.compact() }
        let names = try log.disk.list("node").filter(FileName.isCheckpoint)
        #expect(!hasDraft && names == [FileName.checkpoint(isInterrupted ? 1 : 2)])
    }

    @Test func `a snapshot announces unindexed drops`() throws {
        let log = try logWithLoneDrop().log
        try log.engine.snapshot(into: "copy")
        #expect(log.disk.contents(of: "copy/" + FileName.manifest)?.getInteger(at: 8, as: UInt32.self) == 3)
    }

    @Test func `spans that are joined cover all of their drops`() {
        var (drops, generator) = (UnindexedDrops(), SeededGenerator(seed: 1))
        let added = (0..<100).map { _ in
            UnindexedDrops.Span(
                oldest: UInt32(generator.below(99)), written: 99 + UInt32(generator.below(99)), byteCount: 1)
        }
        for span in added { drops.add(span) }
        #expect(drops.spans.count == 16 && drops.spans.map(\.byteCount).reduce(0, +) == 100)
        #expect(
            added.allSatisfy { own in drops.spans.contains { $0.oldest <= own.oldest && $0.written >= own.written } })
    }

    @Test func `no value of a segment with known damage counts as sound`() throws {
        let log = try log(keys: 100)
        let tokens = [0, 99].map { token(of: numberedKeys(0..<100)[$0]) }
        #expect(tokens.map(log.reader.hasSoundValue) == [true, true] && !log.reader.hasSoundValue(at: 1))
        log.engine.noteFailedRead(of: 1, .damaged)
        #expect(tokens.map(log.reader.hasSoundValue) == [false, true])
    }

    @Test func `a key that is put and dropped again and again takes no further memory`() throws {
        let log = try log(keys: 200)
        for _ in 0..<1200 {
            try log.set(numberedKeys(0..<1), valueCount: 0)
            try log.set(numberedKeys(0..<1), valueCount: nil)
        }
        #expect(1..<1100 ~= log.engine.writer.withLock { $0.waiting.count })
    }

    @Test func `the search for a segment is not repeated for each write`() throws {
        let log = try log(keys: 5000)
        try log.compact()
        // Compaction takes a segment without live bytes as soon as it looks.
        log.engine.catalog.withLock { $0.segments[3].liveBytes = 0 }
        try log.set(numberedKeys(4990..<4991), valueCount: 0)
        #expect(try !log.engine.compactStep(budget: 1).hasMore && log.segments.contains(4))
    }

    @Test func `the search is repeated at once if the disk is nearly full`() throws {
        let engine = try log(keys: 5000).engine
        let choice = CompactionChoice(
            configuration: engine.configuration, active: engine.catalog.withLock { $0.segments.last?.number },
            free: 1 << 20, isShort: true, isIdle: false, reserve: engine.reserve)
        var planner = CompactionPlanner()
        #expect(engine.catalog.withLock { planner.segment(by: choice, in: &$0, awaited: nil) } == nil)
        engine.catalog.withLock { $0.segments[3].liveBytes = 0 }
        #expect(engine.catalog.withLock { planner.segment(by: choice, in: &$0, awaited: nil) } == 4)
    }
}
