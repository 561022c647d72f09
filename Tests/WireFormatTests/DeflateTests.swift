import CSystemZlib
import StateMachines
import Testing

@testable import ZlibDeflate

@Suite struct DeflateTests {
    @Test func `the checksum is that of zlib, at every length and alignment`() throws {
        var generator = SeededGenerator(seed: 1)
        let bytes = (0..<70_000).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
        for count in Array(0...400) + [65_535, 65_536] {
            let offset = count % 17
            let slice = try #require(ByteBuffer(bytes: bytes).getSlice(at: offset, length: count))
            #expect(UInt(Deflate.checksum(of: slice)) == crc32_z(0, Array(bytes[offset..<offset + count]), count))
        }
    }

    /// Random bytes from an alphabet, which repeat after a period.
    @Test(arguments: [
        (alphabet: 256, period: 1 << 15, shrinks: false), (256, 1024, true), (64, 1 << 15, true), (100, 1 << 15, true),
    ])
    func `both repetitions and a small alphabet lead to compression`(
        example: (alphabet: Int, period: Int, shrinks: Bool)
    ) {
        var generator = SeededGenerator(seed: 2)
        let period = (0..<example.period).map { _ in UInt8(generator.below(UInt64(example.alphabet))) }
        let plain = ByteBuffer(bytes: (0..<1 << 15).map { period[$0 % period.count] })
        var compressed = ByteBuffer()
        Deflate.compress(plain, into: &compressed)
        #expect((compressed.readableBytes < plain.readableBytes) == example.shrinks)
    }
}
