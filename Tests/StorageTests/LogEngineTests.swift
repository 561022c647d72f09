import StateMachines
import Storage
import Synchronization
import Testing
import VirtualDisk

@Suite("The log engine with damage, full disks and load")
struct LogEngineTests {
    private let directory = "node"

    private func open(_ disk: VirtualFileSystem, reserved: Int = 0) throws -> LogEngine {
        var configuration = Harness.configuration(1)
        configuration.reservedByteCount = reserved
        return try LogEngine(disk, directory: directory, configuration: configuration)
    }

    private func put(_ engine: LogEngine, _ number: Int, _ byte: UInt8, count: Int = 100) throws {
        var batch = WriteBatch()
        let key = ModelKey(space: .objects, number: number)
        batch.put(
            .objects, token: UInt64(number) << 32, key: key.bytes, value: ByteBuffer(repeating: byte, count: count),
            hash: UInt64(byte))
        try engine.append(batch, durability: .sync)
    }

    private func get(_ engine: LogEngine, _ number: Int) throws -> UInt8? {
        let key = ModelKey(space: .objects, number: number)
        let record = try engine.get(.objects, token: UInt64(number) << 32, key: key.bytes)
        return record?.value.readableBytesView.first
    }

    /// Reads as ``get(_:_:)`` does, but returns `nil` for a damaged record.
    private func intact(_ engine: LogEngine, _ number: Int) throws -> UInt8? {
        do {
            return try get(engine, number)
        } catch StorageFailure.damaged {
            return nil
        }
    }

    @Test("the log takes at most twice the space of its live data while everything is overwritten again and again")
    func amplification() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        var generator = SeededGenerator(seed: 12)
        var worst = 0.0
        for round in 0..<6000 {
            try put(engine, Int(generator.below(300)), UInt8(truncatingIfNeeded: round))
            while try engine.compactStep(budget: 4 << 10).hasMore {}
            if round > 600 { worst = max(worst, engine.statistics.spaceAmplification) }
        }
        #expect(worst <= 2, "\(worst)")
        #expect(engine.statistics.records == 300)
    }

    @Test("drops are removed once the records that they hide are gone")
    func drops() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        for number in 0..<4000 {
            try put(engine, number % 50, 1)
            var batch = WriteBatch()
            let key = ModelKey(space: .objects, number: number % 50)
            batch.drop(.objects, token: UInt64(number % 50) << 32, key: key.bytes)
            try engine.append(batch, durability: .sync)
            while try engine.compactStep(budget: 16 << 10).hasMore {}
        }
        #expect(engine.statistics.records == 0)
        #expect(engine.statistics.logBytes < 40 << 10, "\(engine.statistics)")
    }

    @Test("a corrupt byte anywhere is never returned, never traps, and damages at most one record")
    func rot() throws {
        var generator = SeededGenerator(seed: 21)
        for round in 0..<30 {
            let disk = VirtualFileSystem()
            var engine = try open(disk)
            for number in 0..<120 {
                try put(engine, number, UInt8(number))
            }
            let names = try disk.list(directory)
            let name = directory + "/" + names[Int(generator.below(UInt64(names.count)))]
            let count = try #require(disk.contents(of: name)).readableBytes
            let isRestarted = round % 3 != 0
            if round % 3 == 1 { try engine.close() }
            disk.flipBits(UInt8(1 + generator.below(255)), in: name, at: Int(generator.below(UInt64(count))))
            if isRestarted {
                if round % 3 == 2 { disk.endProcess() }
                engine = try open(disk)
            }
            var lost = 0
            for number in 0..<120 {
                let found = try intact(engine, number)
                #expect(found == nil || found == UInt8(number), "round \(round)")
                if found == nil { lost += 1 }
            }
            #expect(lost <= 1, "round \(round): \(lost) lost by one byte of \(name), \(engine.recovery)")
            // The store still works, and compaction cleans up.
            for number in 0..<120 {
                try put(engine, number, 200)
            }
            while try engine.compactStep(budget: 64 << 10).hasMore {}
            #expect(try (0..<120).allSatisfy { try get(engine, $0) == 200 }, "round \(round)")
        }
    }

    @Test("a record with a damaged value is reported, and still hides the older one that it replaced")
    func lostRecord() throws {
        let disk = VirtualFileSystem()
        var engine = try open(disk)
        try put(engine, 1, 10)
        try put(engine, 1, 20)
        for number in 2..<100 {
            try put(engine, number, 5)
        }
        let name = directory + "/segment-0000000001.log"
        let bytes = try #require(disk.contents(of: name)).readableBytesView
        let place = try #require(
            bytes.indices.first { bytes[$0..<min($0 + 50, bytes.endIndex)].allSatisfy { $0 == 20 } })
        disk.flipBits(1, in: name, at: place + 10)
        disk.endProcess()
        engine = try open(disk)
        #expect(engine.recovery.isDamaged)
        #expect(engine.recovery.lost.map(\.key) == [ModelKey(space: .objects, number: 1).bytes])
        #expect(throws: StorageFailure.damaged) { try get(engine, 1) }
        #expect(try get(engine, 2) == 5)
        // Its key is known, so no other key is in doubt.
        #expect(try get(engine, 500) == nil && engine.lossSequence == 0 && engine.statistics.damagedRecords == 1)
    }

    @Test("a lost manifest is rebuilt from the segments, and reported")
    func manifestLost() throws {
        let disk = VirtualFileSystem()
        var engine = try open(disk)
        for number in 0..<100 {
            try put(engine, number, 5)
        }
        disk.endProcess()
        disk.flipBits(255, in: directory + "/MANIFEST", at: 30)
        engine = try open(disk)
        #expect(engine.recovery.manifestLost && engine.recovery.isDamaged)
        #expect(try (0..<100).allSatisfy { try get(engine, $0) == 5 })
    }

    @Test("without the manifest, damage at the end of a segment is a loss, although it looks like a torn write")
    func manifestAndTailLost() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        try put(engine, 1, 5)
        try put(engine, 2, 5)
        let end = engine.statistics.logBytes
        try engine.close()
        disk.flipBits(255, in: directory + "/MANIFEST", at: 30)
        disk.flipBits(1, in: directory + "/segment-0000000001.log", at: end - 64)
        #expect(try open(disk).lossSequence > 0)
    }

    @Test("compaction tries a segment again after the disk could not read it for a while")
    func readableAgain() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        // Each segment has a live record, so compaction has to read it.
        for number in 0..<400 {
            try put(engine, number % 5 == 0 ? number : 1, UInt8(number % 250))
        }
        let length = engine.statistics.logBytes
        disk.setFaults { $0.operation == .read ? .error(code: FileSystemFault.inputOutputCode) : nil }
        for _ in 0..<8 {
            #expect(try engine.compactStep(budget: 64 << 10).bytesFreed == 0)
        }
        disk.setFaults(nil)
        for _ in 0..<64 {
            try engine.compactStep(budget: 64 << 10)
        }
        #expect(engine.statistics.logBytes < length / 2)
    }

    @Test(
        "an older record of a key that a start could not read is removed with the newer one",
        arguments: [false, true])
    func twins(isDropped: Bool) throws {
        let disk = VirtualFileSystem()
        var engine = try open(disk)
        try put(engine, 1, 5)
        for number in 2..<80 {
            try put(engine, number, 5, count: 1000)
        }
        try put(engine, 1, 6)
        disk.endProcess()
        // The start reads the first segment, and then once more when a later one has a record with the same token.
        let isBehindFirst = Mutex(false)
        disk.setFaults { call in
            guard call.operation == .read else { return nil }
            let isFirst = call.path.hasSuffix("0000000001.log")
            return isBehindFirst.withLock { isBehindFirst in
                isBehindFirst = isBehindFirst || call.path.hasSuffix("0000000002.log")
                return isFirst && isBehindFirst ? .error(code: FileSystemFault.inputOutputCode) : nil
            }
        }
        engine = try open(disk)
        disk.setFaults(nil)
        let token = UInt64(1) << 32
        #expect(engine.scan(.objects, tokens: token...token, after: nil, limit: 9).count == 2, "not compared yet")
        #expect(try get(engine, 1) == 6)

        let key = ModelKey(space: .objects, number: 1).bytes
        let record = try #require(try engine.get(.objects, token: token, key: key))
        #expect(try engine.getIfCached(.objects, token: token, key: key) == .found(record))
        let newest = record.sequence
        var batch = WriteBatch()
        if isDropped {
            batch.drop(.objects, token: token, key: key, replacing: newest)
        } else {
            batch.put(
                .objects, token: token, key: key, value: ByteBuffer(repeating: 7, count: 9), hash: 7, replacing: newest)
        }
        try engine.append(batch, durability: .sync)
        for _ in 0..<2 {
            #expect(try get(engine, 1) == (isDropped ? nil : 7))
            #expect(engine.scan(.objects, tokens: token...token, after: nil, limit: 9).count == (isDropped ? 0 : 1))
            disk.endProcess()
            engine = try open(disk)
        }
    }

    @Test("with mayRepeat, an unreadable record stays beside the next one with its token and fails no batch")
    func repeated() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        func put(_ key: String, mayRepeat: Bool) throws {
            var batch = WriteBatch()
            batch.put(
                .hints, token: 7, key: ByteBuffer(string: key), value: ByteBuffer(), hash: 1, mayRepeat: mayRepeat)
            try engine.append(batch, durability: .sync)
        }
        try put("one", mayRepeat: false)
        let name = try #require(try disk.list(directory).last { $0.hasPrefix("segment-") })
        disk.setUnreadable(64..<100, in: directory + "/" + name)
        #expect(throws: StorageFailure.self) { try put("two", mayRepeat: false) }
        try put("two", mayRepeat: true)
        #expect(engine.usage(of: .hints, tokens: 0...UInt64.max).records == 2)
    }

    @Test("if the disk cannot read for a while, reads fail but nothing is lost")
    func deaf() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        for number in 0..<20 {
            try put(engine, number, 5)
        }
        disk.setFaults { $0.operation == .read ? .error(code: FileSystemFault.inputOutputCode) : nil }
        #expect(throws: StorageFailure.self) { try get(engine, 3) }
        while (try? engine.compactStep(budget: 64 << 10).hasMore) == true {}
        disk.setFaults(nil)
        #expect(try (0..<20).allSatisfy { try get(engine, $0) == 5 })
        #expect(engine.statistics.corruptRecords == 0)
    }

    @Test("on a full disk writes fail, reads work, and compaction can use the reserve")
    func full() throws {
        let disk = VirtualFileSystem(capacity: 200 << 10)
        let engine = try open(disk, reserved: 40 << 10)
        var last = 0
        #expect(throws: StorageFailure.full) {
            for round in 1...100_000 {
                try put(engine, round % 20, UInt8(truncatingIfNeeded: round))
                last = round
            }
        }
        #expect(!engine.statistics.isReadOnly && last > 300)
        for round in last - 19...last {
            #expect(try get(engine, round % 20) == UInt8(truncatingIfNeeded: round))
        }
        while try engine.compactStep(budget: 64 << 10).hasMore {}
        try put(engine, 1, 77)
        #expect(try get(engine, 1) == 77)
        #expect(disk.usedBytes < 100 << 10)
    }

    @Test("a sync that reports success without writing loses whole batches and nothing else")
    func lyingSync() throws {
        for seed in 1...20 as ClosedRange<UInt64> {
            var harness = try Harness(seed: seed)
            harness.disk.setFaults { $0.operation == .dataSync && $0.path.hasSuffix(".log") ? .ignoredSync : nil }
            for _ in 0..<60 {
                harness.step()
            }
            harness.disk.crash(using: &harness.generator)
            harness.disk.setFaults(nil)
            let engine = try LogEngine(harness.disk, directory: "node", configuration: Harness.configuration(seed))
            _ = try contents(of: engine)
            try put(engine, 1, 9)
            #expect(try get(engine, 1) == 9, "seed \(seed)")
        }
    }

    @Test("a misdirected write is damage, and is never read as another record")
    func misdirected() throws {
        for index in 0..<50 {
            var harness = try Harness(seed: 31)
            let target = harness.disk.callCount + index
            harness.disk.setFaults { $0.index == target && $0.operation == .write ? .misdirected(by: -512) : nil }
            for _ in 0..<40 {
                harness.step()
            }
            harness.disk.setFaults(nil)
            let model = harness.states[harness.states.count - 1]
            func check(_ engine: LogEngine) throws {
                for space in Space.allCases {
                    for number in 0..<120 {
                        let key = ModelKey(space: space, number: number)
                        guard let record = try? engine.get(space, token: key.token, key: key.bytes) else { continue }
                        #expect(record.key == key.bytes)
                        if engine === harness.engine { #expect(model[key]?.bytes == record.value, "call \(index)") }
                    }
                }
            }
            try check(harness.engine)
            harness.disk.endProcess()
            try check(LogEngine(harness.disk, directory: "node", configuration: Harness.configuration(31)))
        }
    }

    @Test("a snapshot opens as a separate store, and does not change")
    func snapshot() throws {
        var harness = try Harness(seed: 40)
        for _ in 0..<80 {
            harness.step()
        }
        let then = harness.states[harness.states.count - 1]
        try harness.engine.snapshot(into: "copy")
        #expect(throws: StorageFailure.alreadyExists("copy")) { try harness.engine.snapshot(into: "copy") }
        for _ in 0..<80 {
            harness.step()
        }
        let copy = try LogEngine(harness.disk, directory: "copy", configuration: Harness.configuration(2))
        try expectEqual(copy, then, "the copy")
        try expectEqual(harness.engine, harness.states[harness.states.count - 1], "the original")
    }

    @Test("an open directory is locked, and a cached read that needs the disk says so")
    func refusals() throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        #expect(throws: StorageFailure.locked(directory)) { try open(disk) }
        try put(engine, 1, 4)
        disk.setCached(false)
        let key = ModelKey(space: .objects, number: 1)
        #expect(try engine.getIfCached(.objects, token: 1 << 32, key: key.bytes) == .wouldBlock)
        #expect(try engine.getIfCached(.objects, token: 2 << 32, key: key.bytes) == .absent)
    }

    @Test("batches that were buffered when a sync failed are rewritten before anything else becomes durable")
    func failedSync() throws {
        for seed in 1...8 as ClosedRange<UInt64> {
            var generator = SeededGenerator(seed: seed)
            let disk = VirtualFileSystem()
            var engine = try open(disk)
            try put(engine, 0, 1)
            for number in 1..<6 {
                try buffer(engine, number, 2)
            }
            disk.setFaults { $0.operation == .dataSync && $0.path.hasSuffix(".log") ? .error(code: 5) : nil }
            let failure = #expect(throws: StorageFailure.self) { try engine.sync() }
            #expect(failure?.isOutcomeUnknown == true)
            disk.setFaults(nil)
            #expect(try get(engine, 3) == 2)
            try put(engine, 9, 3)
            disk.crash(using: &generator)
            engine = try open(disk)
            #expect(try (1..<6).allSatisfy { try get(engine, $0) == 2 }, "seed \(seed)")
            #expect(try get(engine, 0) == 1 && get(engine, 9) == 3)
            #expect(!engine.recovery.isDamaged, "seed \(seed): rewritten batches count as damage")
        }
    }

    @Test("a segment is deleted only when the records that replaced its own are on disk")
    func replacedDurably() throws {
        for seed in 1...8 as ClosedRange<UInt64> {
            var generator = SeededGenerator(seed: seed)
            let disk = VirtualFileSystem()
            var engine = try open(disk)
            // 42 records fill a segment. 42 buffered ones replace all of them, so nothing has to be copied.
            for number in 0..<42 {
                try put(engine, number, 1)
            }
            for number in 0..<42 {
                try buffer(engine, number, 2)
            }
            #expect(engine.statistics.segments == 2)
            while try engine.compactStep(budget: 64 << 10).hasMore {}
            #expect(engine.statistics.segments == 1)
            disk.crash(using: &generator)
            engine = try open(disk)
            for number in 0..<42 {
                let found = try get(engine, number)
                #expect(found == 1 || found == 2, "seed \(seed), key \(number)")
            }
        }
    }

    @Test("readers on other threads never see a value older than one they have seen, whatever compaction does")
    func concurrency() async throws {
        let disk = VirtualFileSystem()
        let engine = try open(disk)
        for number in 0..<40 {
            try put(engine, number, 1)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for reader in 0..<3 {
                group.addTask {
                    var seen = [UInt8](repeating: 0, count: 40)
                    var generator = SeededGenerator(seed: UInt64(reader))
                    for _ in 0..<3000 {
                        let number = Int(generator.below(40))
                        let found = try #require(try get(engine, number))
                        #expect(found >= seen[number])
                        seen[number] = found
                    }
                }
            }
            group.addTask {
                for round in 2..<60 {
                    for number in 0..<40 {
                        try put(engine, number, UInt8(round))
                    }
                    try engine.compactStep(budget: 16 << 10)
                }
            }
            try await group.waitForAll()
        }
        #expect(engine.statistics.corruptRecords == 0)
    }

    private func buffer(_ engine: LogEngine, _ number: Int, _ byte: UInt8) throws {
        var batch = WriteBatch()
        let key = ModelKey(space: .objects, number: number)
        batch.put(
            .objects, token: UInt64(number) << 32, key: key.bytes, value: ByteBuffer(repeating: byte, count: 100),
            hash: UInt64(byte))
        try engine.append(batch, durability: .none)
    }
}
