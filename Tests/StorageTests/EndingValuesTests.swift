import Causality
import StateMachines
import Testing
import VirtualDisk

@testable import Storage

@Suite("Compaction reclaims the space of expired values")
struct EndingValuesTests {
    private static let tokens = 0...UInt64.max
    private static let small = ByteBuffer(string: "what is left")

    private func open(_ disk: VirtualFileSystem, shrinks: Bool = true) throws -> LogEngine {
        var configuration = LogEngine.Configuration()
        configuration.segmentByteCount = 16 << 10
        configuration.preallocationByteCount = 4 << 10
        if shrinks { configuration.shrink = { _, _, _ in Self.small } }
        return try LogEngine(disk, directory: "store", configuration: configuration)
    }

    private func put(_ tokens: Range<UInt64>, _ state: ValueState, into engine: LogEngine) throws {
        for token in tokens {
            var batch = WriteBatch()
            batch.put(
                .objects, token: token, key: ByteBuffer(integer: token), value: ByteBuffer(repeating: 1, count: 1000),
                hash: token, state: state)
            try engine.append(batch, durability: .sync)
        }
    }

    /// Compacts until there is nothing to do, and returns the number of steps.
    @discardableResult
    private func compact(_ engine: LogEngine, endedBy time: UInt32) throws -> Int {
        for step in 1... {
            guard step < 1000 else { break }
            if try !engine.compactStep(budget: 64 << 10, endedBy: time).hasMore { return step }
        }
        Issue.record("compaction does not end")
        return .max
    }

    private func value(_ token: UInt64, in engine: LogEngine) throws -> Record? {
        try engine.get(.objects, token: token, key: ByteBuffer(integer: token))
    }

    enum End: CaseIterable { case none, clean, killed, earlierIndex }

    @Test("expired values shrink although nothing has replaced them, even after a restart", arguments: End.allCases)
    func givenBack(end: End) throws {
        let disk = VirtualFileSystem()
        var engine = try open(disk)
        try put(0..<100, .ending(50), into: engine)
        try put(100..<110, .ending(90), into: engine)
        try put(110..<120, .lasting, into: engine)
        let before = engine.statistics.logBytes
        #expect(try compact(engine, endedBy: 49) == 1 && engine.statistics.logBytes == before)
        switch end {
        case .none: break
        case .killed: disk.endProcess()
        case .clean, .earlierIndex: try engine.close()
        }
        if end == .earlierIndex {
            // Remove the last block, because checkpoints of earlier builds do not have expiry times.
            let path = try "store/" + #require(disk.list("store").first { $0.hasPrefix("index-") })
            let bytes = try #require(disk.contents(of: path))
            let records = 120 * CheckpointFormat.entryByteCount
            let length = CheckpointFormat.headerByteCount + CheckpointFormat.blockHeaderByteCount + records
            #expect(bytes.readableBytes > length)
            disk.overwrite(path, with: try #require(bytes.getSlice(at: 0, length: length)))
        }
        if end != .none { engine = try open(disk) }
        #expect(engine.recovery.recordsReplayed == (end == .killed || end == .earlierIndex ? 120 : 0))

        try compact(engine, endedBy: 50)
        #expect(engine.statistics.logBytes < before / 2)
        #expect(engine.statistics.shrunkenValues >= 80)
        for token: UInt64 in 0..<120 {
            let record = try #require(try value(token, in: engine))
            #expect(record.hash == token)
            #expect(record.value == Self.small && token < 100 || record.value.readableBytes == 1000)
            if token >= 100 { #expect(record.value.readableBytes == 1000) }
        }
        let usage = engine.usage(of: .objects, tokens: Self.tokens)
        #expect([usage.records, usage.deleted] == [120, engine.statistics.shrunkenValues])
        // The log and the index have the same state of a shrunken value.
        disk.endProcess()
        engine = try open(disk)
        #expect(engine.usage(of: .objects, tokens: Self.tokens) == usage)
        #expect(try value(0, in: engine)?.value == Self.small)
    }

    @Test("expired values in the last segment shrink even if there are no further writes")
    func lastSegment() throws {
        let engine = try open(VirtualFileSystem())
        try put(0..<10, .ending(50), into: engine)
        #expect(engine.statistics.segments == 1)
        try compact(engine, endedBy: 50)
        #expect(engine.statistics.shrunkenValues == 10 && engine.statistics.logBytes < 2000)
    }

    @Test("compaction reads nothing while too little has expired, and never twice what does not shrink")
    func boundedWork() throws {
        let disk = VirtualFileSystem()
        var engine = try open(disk)
        try put(0..<50, .ending(50), into: engine)
        let calls = disk.callCount
        for time: UInt32 in 0..<50 { #expect(try compact(engine, endedBy: time) == 1) }
        // Each step may ask for the free space.
        #expect(disk.callCount - calls <= 100)
        try engine.close()
        engine = try open(disk, shrinks: false)
        let before = engine.statistics.logBytes
        #expect(try compact(engine, endedBy: 99) == 1 && engine.statistics.logBytes == before)
    }

    @Test("an expired value that was replaced counts as garbage once")
    func replaced() throws {
        let engine = try open(VirtualFileSystem())
        for _ in 0..<3 { try put(0..<50, .ending(50), into: engine) }
        try put(0..<50, .lasting, into: engine)
        _ = try engine.compactStep(budget: 4 << 10, endedBy: 60)
        #expect(engine.statistics.liveBytes >= 50_000)
        try compact(engine, endedBy: 60)
        #expect(engine.statistics.shrunkenValues == 0)
    }
}

@Suite("The expiry times of a segment's values")
struct EndingBytesTests {
    @Test("no bytes count before they expire, all count after the last time, and the number of steps is limited")
    func counted() {
        var generator = SeededGenerator(seed: 7)
        for run in 0..<50 {
            var ends = EndingBytes()
            var all: [(end: UInt32, bytes: Int)] = []
            for _ in 0..<generator.below(200) {
                let end = UInt32(1 + generator.below(run % 2 == 0 ? 40 : 4_000_000_000))
                let bytes = Int(generator.below(100_000))
                ends.add(bytes, endingAt: end)
                all.append((end, max(bytes - EndingBytes.remainder, 1)))
            }
            #expect(ends.steps.count <= EndingBytes.stepLimit && EndingBytes(ends.steps) == ends)
            for _ in 0..<20 {
                let time = UInt32(generator.below(4_000_000_000))
                #expect(ends.byteCount(endedBy: time) <= all.lazy.filter { $0.end <= time }.map(\.bytes).reduce(0, +))
            }
            #expect(ends.byteCount(endedBy: .max) == all.map(\.bytes).reduce(0, +))
        }
    }
}
