import StateMachines
import Testing
import VirtualDisk

@testable import Storage

@Suite struct SegmentCheckTests {
    private let segment: SealedSegment
    private let bytes: ByteBuffer

    /// Seals a segment with batches of one, two and three records.
    init() throws {
        let disk = VirtualFileSystem()
        let engine = try LogEngine(disk, directory: "store")
        for count: UInt64 in 1...3 {
            var batch = WriteBatch()
            for token in 0..<count {
                batch.put(
                    .objects, token: token, key: ByteBuffer(integer: token), value: ByteBuffer(integer: count), hash: 0)
            }
            try engine.append(batch, durability: .sync)
        }
        try engine.snapshot(into: "snapshot")
        segment = try #require(try SealedSegment.list(in: "snapshot", on: disk).first)
        bytes = try disk.openFile("snapshot/" + segment.fileName).read(segment.byteCount, at: 0)
    }

    private func isIntact(_ bytes: ByteBuffer, inPiecesOf size: Int) -> Bool {
        var (check, rest) = (SegmentCheck(of: segment), bytes)
        var extractor = SegmentExtractor(of: segment)
        var extract: ByteBuffer? = ByteBuffer()
        while rest.readableBytes > 0, let piece = rest.readSlice(length: min(size, rest.readableBytes)) {
            check.append(piece)
            if let next = extractor.append(piece) { extract?.writeImmutableBuffer(next) } else { extract = nil }
        }
        if bytes.readableBytes >= segment.byteCount { #expect(extract == (check.isIntact ? bytes : nil)) }
        return check.isIntact
    }

    @Test func `a segment is intact in pieces of any size`() {
        #expect((1...bytes.readableBytes).allSatisfy { isIntact(bytes, inPiecesOf: $0) })
    }

    @Test(arguments: [1, 100, 4096])
    func `every changed, missing or additional byte is found`(size: Int) {
        for index in 0..<bytes.readableBytes {
            var changed = bytes
            changed.setInteger(~bytes.readableBytesView[bytes.readerIndex + index], at: bytes.readerIndex + index)
            #expect(!isIntact(changed, inPiecesOf: size), "byte \(index) is changed")
            #expect(!isIntact(ByteBuffer(bytes.readableBytesView.prefix(index)), inPiecesOf: size), "\(index) bytes")
        }
        for count in [1, 64] {
            var longer = bytes
            longer.writeRepeatingByte(0, count: count)
            #expect(!isIntact(longer, inPiecesOf: size))
        }
    }
}
