import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite struct CompactionThresholdTests {
    /// Overwrites random keys, and returns the most log bytes for each live one.
    private func peakRatio(capacity: Int, threshold: Double? = nil) throws -> Double {
        var configuration = LogEngine.Configuration()
        configuration.reservedByteCount = 64 << 10
        configuration.segmentByteCount = 8 << 10
        configuration.preallocationByteCount = 4 << 10
        if let threshold { configuration.compactionThreshold = threshold }
        let engine = try LogEngine(
            VirtualFileSystem(capacity: capacity), directory: "node", configuration: configuration)
        var (generator, live, peak) = (SeededGenerator(seed: 1), 0, 0)
        for step in 0..<2000 {
            let number = step < 400 ? UInt64(step) : generator.below(400)
            var batch = WriteBatch()
            let value = ByteBuffer(repeating: 1, count: 1000)
            batch.put(.objects, token: number << 32, key: ByteBuffer(integer: number), value: value, hash: 1)
            try engine.append(batch, durability: .sync)
            while try engine.compactStep(budget: 64 << 10).hasMore {}
            if step == 399 { live = engine.statistics.logBytes }
            peak = max(peak, engine.statistics.logBytes)
        }
        return Double(peak) / Double(live)
    }

    @Test func `the log grows further while half of the disk is free, unless a threshold is set`() throws {
        #expect((2.2...2.6).contains(try peakRatio(capacity: 4 << 20)))
        #expect((1.4...1.7).contains(try peakRatio(capacity: 1 << 20)))
        #expect((1.4...1.7).contains(try peakRatio(capacity: 4 << 20, threshold: 1.6)))
    }
}
