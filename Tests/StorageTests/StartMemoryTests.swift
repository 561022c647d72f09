import StateMachines
import Storage
import Testing
import VirtualDisk

/// A start after a crash reads the log in pieces.
@Suite struct StartMemoryTests {
    private let disk = VirtualFileSystem()

    private func open(segment byteCount: Int) throws -> LogEngine {
        var configuration = Harness.configuration(1)
        configuration.segmentByteCount = byteCount
        // The log ends with more zeros than a piece has, so only earlier pieces tell what is durable.
        configuration.preallocationByteCount = byteCount / 8
        return try LogEngine(disk, directory: "node", configuration: configuration)
    }

    private func key(_ number: Int) -> ByteBuffer { ByteBuffer(string: "key-\(number)") }

    private func set(_ number: Int, byteCount: Int?, in engine: LogEngine) throws {
        var batch = WriteBatch()
        if let byteCount {
            let value = ByteBuffer(repeating: 7, count: byteCount)
            batch.put(.objects, token: UInt64(number), key: key(number), value: value, hash: 1)
        } else {
            batch.drop(.objects, token: UInt64(number), key: key(number))
        }
        try engine.append(batch, durability: .none)
    }

    @Test func `few batches stay buffered, so a start rewrites few`() throws {
        let engine = try open(segment: 16 << 20)
        for number in 0..<70 { try set(number, byteCount: 100_000, in: engine) }
        disk.endProcess()
        let started = try open(segment: 16 << 20)
        #expect(disk.longestRead <= 2 << 20)
        for number in 0..<70 {
            #expect(try started.get(.objects, token: UInt64(number), key: key(number))?.value.readableBytes == 100_000)
        }
    }

    /// A piece has 16 KiB, which is less than one of the values.
    @Test(arguments: [nil, 5000, 50_000, 200_000, 320_000])
    func `the dead records before a checkpoint are all checked`(damaged: Int?) throws {
        let engine = try open(segment: 1 << 20)
        for number in 0..<300 { try set(number, byteCount: number == 20 ? 40_000 : 1000, in: engine) }
        for number in 0..<300 { try set(number, byteCount: nil, in: engine) }
        try engine.checkpoint()
        disk.endProcess()
        if let damaged {
            let name = try #require(try disk.list("node").first { $0.hasPrefix("segment-") })
            let path = "node/" + name
            let bytes = try #require(disk.contents(of: path)).readableBytesView
            let inValue = try #require(bytes[damaged...].firstRange(of: [7, 7, 7, 7, 7, 7, 7, 7]))
            disk.flipBits(1, in: path, at: inValue.lowerBound)
        }
        #expect((try open(segment: 1 << 20).lossSequence > 0) == (damaged != nil))
        #expect(disk.longestRead <= 64 << 10)
    }
}
