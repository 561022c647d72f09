import Causality
import StateMachines
import Testing
import VirtualDisk

@testable import Storage

@Suite("What the log reads and writes beside its batches")
struct LogCostTests {
    @Test(arguments: [false, true])
    func `zeros are written ahead only if batches are small on average`(areSmall: Bool) throws {
        let log = try KeyedLog(on: VirtualFileSystem(capacity: 1 << 30)) {
            $0 = LogEngine.Configuration()
        }
        for (number, key) in numberedKeys(0..<200).enumerated() {
            try log.set([key], valueCount: number % (areSmall ? 8 : 2) == 0 ? 50_000 : 100)
        }
        // Each segment begins with one extent of zeros.
        #expect(log.meter.zeroCount == (areSmall ? 3 : 1) * log.engine.configuration.preallocationByteCount)
    }

    /// Returns a log whose first segment has these keys, each followed by 20 KB of garbage.
    private func sparseLog(with keys: [Key]) throws -> KeyedLog {
        let log = try KeyedLog { $0.segmentByteCount = 512 << 10 }
        for number in 0..<30 {
            if number < keys.count { try log.set([keys[number]], valueCount: 3000) }
            try log.set([Key("head".utf8)], valueCount: 20_000)
        }
        return log
    }

    private func valueCount(of key: Key, in log: KeyedLog) throws -> Int? {
        try log.engine.get(.objects, token: token(of: key), key: ByteBuffer(bytes: key))?.value.readableBytes
    }

    @Test func `compaction reads only the live records of a sparse segment`() throws {
        let keys = numberedKeys(0..<20)
        let log = try sparseLog(with: keys)
        let reads = try log.meter.reads { try log.compact() }
        #expect(reads.ofSegments.map(\.byteCount) == Array(repeating: 3072, count: 20))
        #expect(try log.segments == [2])
        for key in keys { #expect(try valueCount(of: key, in: log) == 3000) }
    }

    @Test func `a sparse segment keeps its damaged record, and one that is dropped meanwhile stays dropped`() throws {
        let keys = numberedKeys(0..<4)
        var log = try sparseLog(with: keys)
        try log.damage(keys[2])
        #expect(try log.engine.compactStep(budget: 4 << 10).hasMore)
        try log.set([keys[3]], valueCount: nil)
        try log.compact()
        #expect(log.engine.takeDamage().map(\.tokens) == [[token(of: keys[2])]])
        log = try log.restarted()
        #expect(try valueCount(of: keys[1], in: log) == 3000)
        #expect(throws: StorageFailure.damaged) { try valueCount(of: keys[2], in: log) }
        #expect(try valueCount(of: keys[3], in: log) == nil)
    }

    @Test func `the drop in a sparse segment is copied while an older segment has its value`() throws {
        var log = try KeyedLog { $0.segmentByteCount = 512 << 10 }
        let keys = numberedKeys(0..<180)
        try log.set(keys, valueCount: 3000)
        try log.set([keys[0]], valueCount: nil)
        for _ in 0..<55 { try log.set([Key("head".utf8)], valueCount: 20_000) }
        try log.compact()
        #expect(try log.segments.filter { $0 <= 2 } == [1])
        #expect(log.engine.takeDamage().isEmpty)
        log = try log.restarted()
        #expect(try valueCount(of: keys[0], in: log) == nil)
    }

    @Test func `a discard reads only the start of its page, and spares another with the same token`() throws {
        let log = try KeyedLog()
        let key = ClosedKeys.start(of: .page, at: 1)
        let dot = Dot(actor: ActorID(node: NodeID(high: 0, low: 1), epoch: 1), counter: 1)
        let bytes = ByteBuffer(repeating: 7, count: 30_000)
        let page = Object(Sibling(dot: dot, timestamp: .zero, content: .value(bytes, contentType: "")))
        var batch = Batch(reader: log.reader)
        batch.put(page, epoch: 1, token: 5, key: key, replacing: nil)
        try log.engine.append(batch.records, durability: .sync)
        batch.removeAll()
        var discarder = PageDiscarder()
        try discarder.discard(token: 5, key: ClosedKeys.start(of: .page, at: 2), in: &batch)
        #expect(batch.records.isEmpty)
        let reads = try log.meter.reads {
            try discarder.discard(token: 5, key: key, in: &batch)
            try log.engine.append(batch.records, durability: .sync)
        }
        #expect(reads.map(\.byteCount) == [RecordStart.byteCount])
        #expect(log.reader.entries(of: 5).isEmpty)
        #expect(discarder.tombstone(replacing: page, key: key) != nil)
    }
}
