import StateMachines
import Storage
import Testing
import VirtualDisk

/// A full disk with so many segments that one drop for each of them outweighs the reserve.
@Suite struct ThinGarbageTests {
    let reserve: Int = 64 << 10
    let segmentCount: Int = 200
    let disk: VirtualFileSystem = VirtualFileSystem()
    let engine: LogEngine

    init() throws {
        var configuration = LogEngine.Configuration()
        configuration.reservedByteCount = reserve
        engine = try LogEngine(disk, directory: "node", configuration: configuration)
        for segment in 0..<segmentCount {
            // These fill a segment, and one of them is less than 1/30 of it.
            var batch = WriteBatch()
            for number in segment * 32..<(segment + 1) * 32 {
                batch.put(
                    .objects, token: UInt64(number) << 32, key: key(number), value: ByteBuffer(integer: number), hash: 1
                )
            }
            try engine.append(batch, durability: .sync)
        }
    }

    func key(_ number: Int) -> ByteBuffer {
        var key = ByteBuffer(repeating: 0, count: 432)
        key.writeInteger(number)
        return key
    }

    /// Compacts one segment, and returns whether any was worth it.
    func compact() throws -> Bool {
        let progress = try engine.compactStep(budget: 64 << 10)
        // Only this frees the space of a deleted file.
        try disk.syncDirectory("node")
        return progress.bytesFreed > 0
    }

    @Test func `scattered drops do not use up the reserve`() throws {
        disk.setCapacity(disk.usedBytes + reserve)
        for number in stride(from: 0, to: segmentCount * 32, by: 32) {
            while !engine.hasRoom(for: 1 << 10, .delete) {
                try #require(try compact(), "there is no room to drop \(number): \(engine.statistics)")
            }
            var batch = WriteBatch()
            batch.drop(.objects, token: UInt64(number) << 32, key: key(number))
            try engine.append(batch, durability: .sync)
        }
        #expect(engine.statistics.records == segmentCount * 31)
    }

    @Test func `compaction does not take the headers of its own batches for garbage`() throws {
        var copies = 0
        for _ in 0...segmentCount {
            disk.setCapacity(disk.usedBytes + reserve / 2)
            if try compact() { copies += 1 }
        }
        #expect(copies <= segmentCount)
    }
}
