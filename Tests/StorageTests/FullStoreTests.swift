import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite("A log engine on a disk that fills up")
struct FullStoreTests {
    /// An engine on a small disk, and its expected content.
    private struct FullStore {
        let disk: VirtualFileSystem
        var engine: LogEngine
        var model: [Int: Int] = [:]
        var generator: SeededGenerator

        init(capacity: Int, reserved: Int?, segment: Int = 64 << 20, seed: UInt64) throws {
            generator = SeededGenerator(seed: seed)
            disk = VirtualFileSystem(capacity: capacity)
            var configuration = LogEngine.Configuration()
            configuration.segmentByteCount = segment
            configuration.preallocationByteCount = 4 << 20
            configuration.reservedByteCount = reserved
            engine = try LogEngine(disk, directory: "node", configuration: configuration)
        }

        /// Stores a value if there is space for it.
        mutating func put(_ number: Int, count: Int) throws -> Bool {
            guard engine.hasRoom(for: count + 200, .write) else { return false }
            var batch = WriteBatch()
            batch.put(
                .objects, token: UInt64(number) << 32, key: ByteBuffer(integer: number),
                value: ByteBuffer(repeating: 7, count: count), hash: 1)
            try engine.append(batch, durability: .sync)
            model[number] = count
            return true
        }

        mutating func drop(_ number: Int) throws {
            var batch = WriteBatch()
            batch.drop(.objects, token: UInt64(number) << 32, key: ByteBuffer(integer: number))
            try engine.append(batch, durability: .sync)
            model[number] = nil
        }

        func check(_ comment: Comment) throws {
            for (number, count) in model {
                let record = try engine.get(.objects, token: UInt64(number) << 32, key: ByteBuffer(integer: number))
                #expect(record?.value.readableBytes == count, comment)
            }
            #expect(engine.statistics.records == model.count, comment)
        }
    }

    @Test("large batches are written without zeros ahead, unless space is short", arguments: [false, true])
    func largeBatches(isShort: Bool) throws {
        var store = try FullStore(capacity: (isShort ? 400 : 1000) << 20, reserved: 256 << 20, seed: 1)
        for (number, count) in [3 << 20, 2 << 20, 100].enumerated() {
            #expect(try store.put(number, count: count))
        }
        #expect(store.disk.usedBytes >> 20 == (isShort ? 8 : 5))
        store.disk.crash(using: &store.generator)
        store.engine = try LogEngine(store.disk, directory: "node", configuration: LogEngine.Configuration())
        try store.check("after a crash")
    }

    @Test(
        "it can be filled until it rejects writes and emptied by drops alone, again and again",
        arguments: 1...4 as ClosedRange<UInt64>)
    func refilled(seed: UInt64) throws {
        var store = try FullStore(capacity: 256 << 10, reserved: 32 << 10, segment: 8 << 10, seed: seed)
        let largest = seed % 2 == 0 ? 400 : 4_000
        var next = 0
        for round in 0..<3 {
            var stored = 0
            while try store.put(next, count: 1 + Int(store.generator.below(UInt64(largest)))) {
                (next, stored) = (next + 1, stored + 1)
            }
            // Compaction gets all the space that it can before anything is dropped.
            while try store.engine.compactStep(budget: 64 << 10).hasMore {}
            #expect(stored > 10, "seed \(seed), round \(round)")
            #expect(store.engine.statistics.liveBytes > 100 << 10, "seed \(seed), round \(round)")
            let share = 2 + store.generator.below(3)
            for number in store.model.keys.sorted() where store.generator.below(share) == 0 {
                try store.drop(number)
                if number % 8 == 0 { _ = try store.engine.compactStep(budget: 64 << 10) }
            }
            while try store.engine.compactStep(budget: 64 << 10).hasMore {}
            #expect(store.engine.hasRoom(for: largest, .write), "seed \(seed), round \(round)")
            try store.check("seed \(seed), round \(round)")
        }
        #expect(store.engine.statistics.failedWrites == 0)
        try store.engine.close()
    }

    @Test("the default reserve is small both on a small disk and on a large one")
    func defaults() throws {
        for (capacity, reserve) in [
            (64 << 20, 4 << 20), (100 << 20, 4 << 20), (1 << 30, 32 << 20), (10 << 40, 256 << 20),
        ] {
            let store = try FullStore(capacity: capacity, reserved: nil, seed: 1)
            let free = try store.disk.space("node").free
            #expect(store.engine.hasRoom(for: free - reserve, .write), "\(capacity)")
            #expect(!store.engine.hasRoom(for: free - reserve + 1, .write), "\(capacity)")
            #expect(store.engine.hasRoom(for: free - reserve + 1, .copy), "\(capacity)")
            #expect(!store.engine.hasRoom(for: free - reserve / 4 * 3 + 1, .copy), "\(capacity)")
            #expect(store.engine.hasRoom(for: free - reserve / 4 * 3 + 1, .delete), "\(capacity)")
            #expect(!store.engine.hasRoom(for: free - reserve / 2 + 1, .delete), "\(capacity)")
            #expect(store.engine.hasRoom(for: free, .maintenance), "\(capacity)")
            #expect(store.engine.batchByteLimit <= max(reserve / 4, 1 << 20), "\(capacity)")
        }
    }

    @Test("a stop without space for a checkpoint is still clean")
    func cleanStop() throws {
        var store = try FullStore(capacity: 300 << 10, reserved: 16 << 10, segment: 4 << 10, seed: 3)
        var next = 0
        while try store.put(next, count: 1) { next += 1 }
        try store.engine.close()
        var configuration = LogEngine.Configuration()
        configuration.reservedByteCount = 16 << 10
        let engine = try LogEngine(store.disk, directory: "node", configuration: configuration)
        #expect(engine.recovery.wasClean && !engine.recovery.isDamaged && engine.recovery.recordsReplayed == next)
        #expect(engine.statistics.records == next)
    }

    @Test(arguments: [0..<1, 100..<130])
    func `deep in the reserve, compaction takes thin garbage, and that of the last segment`(dropped: Range<Int>) throws
    {
        var store = try FullStore(capacity: 16 << 20, reserved: 2 << 20, seed: 1)
        // These fill one segment and three quarters of the next.
        for number in 0..<150 { #expect(try store.put(number, count: 6000)) }
        for number in dropped { try store.drop(number) }
        for (free, isTaken) in [(1900 << 10, false), (1400 << 10, true)] {
            store.disk.setCapacity(store.disk.usedBytes + free)
            let before = store.engine.statistics.logBytes
            while try store.engine.compactStep(budget: 64 << 10).hasMore {}
            #expect((store.engine.statistics.logBytes < before) == isTaken)
        }
        try store.check("after compaction")
    }
}
