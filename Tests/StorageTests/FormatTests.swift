import StateMachines
import Testing

@testable import Storage

@Suite("The format on disk")
struct FormatTests {
    private func hexadecimal(_ buffer: ByteBuffer) -> String {
        buffer.readableBytesView.map { byte in
            let text = String(byte, radix: 16)
            return text.count == 1 ? "0" + text : text
        }.joined()
    }

    private func head(
        _ key: ByteBuffer, _ value: ByteBuffer, kind: RecordHead.Kind = .put, state: ValueState? = nil
    ) -> RecordHead {
        RecordHead(
            kind: kind, space: .hints, keyCount: key.readableBytes, valueCount: value.readableBytes, sequence: 258,
            token: 0x0102_0304_0506_0708, hash: 0x1112_1314_1516_1718,
            valueCheck: RecordHead.valueCheck(value, sequence: 258), oldest: 3, written: 4, state: state)
    }

    /// Returns a batch with a put and a drop, at offset 64 of a segment with nonce 42.
    private func sample(_ state: ValueState? = .ending(0x0a0b_0c0d)) -> ByteBuffer {
        var encoder = BatchEncoder()
        encoder.begin(at: 64, nonce: 42)
        let key = ByteBuffer(string: "cart")
        let value = ByteBuffer(string: "one book")
        _ = encoder.add(head(key, value, state: state), key: key, value: value)
        _ = encoder.add(head(key, ByteBuffer(), kind: .drop), key: key, value: ByteBuffer())
        return ByteBuffer(bytes: encoder.finish(durable: 64).flatMap { Array($0.readableBytesView) })
    }

    @Test("segment header, batch and manifest have their golden bytes")
    func golden() throws {
        var header = ByteBuffer()
        SegmentHeader(number: 5, nonce: 42).encode(into: &header)
        #expect(hexadecimal(header) == Golden.segmentHeader)
        #expect(hexadecimal(sample()) == Golden.batch)
        #expect(hexadecimal(sample(nil)) == Golden.earlierBatch)
        var manifest = Manifest()
        manifest.isClean = true
        manifest.nextSegment = 6
        manifest.nextSequence = 259
        manifest.nextCheckpoint = 2
        manifest.checkpoint = Manifest.Checkpoint(number: 1, segment: 5, offset: 64)
        manifest.segments = [Manifest.Segment(number: 5, nonce: 42, end: 64)]
        var bytes = ByteBuffer()
        manifest.encode(into: &bytes)
        #expect(hexadecimal(bytes) == Golden.manifest)
        #expect(try Manifest(decoding: &bytes) == manifest)
        #expect(try SegmentHeader(decoding: &header) == SegmentHeader(number: 5, nonce: 42))
        #expect(hexadecimal(CheckpointFormat.header(number: 1, count: 2)) == Golden.checkpointHeader)
    }

    @Test("the formats of releases before 0.2 can be read")
    func earlier() throws {
        var header = Self.bytes(Golden.earlierSegmentHeader)
        #expect(try SegmentHeader(decoding: &header) == SegmentHeader(number: 5, nonce: 42))
        var manifest = Self.bytes(Golden.earlierManifest)
        #expect(try Manifest(decoding: &manifest).segments == [Manifest.Segment(number: 5, nonce: 42, end: 64)])
        let image = SegmentImage(nonce: 42, start: 64, bytes: Self.bytes(Golden.earlierBatch))
        #expect(image.batch(at: 64)?.items.map(\.head.state) == [nil, nil])
        let checkpoint = Self.bytes(Golden.earlierCheckpointHeader)
        #expect(try #require(CheckpointFormat.contents(of: checkpoint, number: 1)) == (1, 2))
    }

    private static func bytes(_ hexadecimal: String) -> ByteBuffer {
        let digits = Array(hexadecimal.utf8)
        return ByteBuffer(
            bytes: stride(from: 0, to: digits.count, by: 2).compactMap {
                UInt8(String(decoding: digits[$0..<$0 + 2], as: UTF8.self), radix: 16)
            })
    }

    @Test("a batch is only valid at its own offset and under its own nonce")
    func place() throws {
        let image = SegmentImage(nonce: 42, start: 64, bytes: sample())
        let batch = try #require(image.batch(at: 64))
        #expect(batch.items.map(\.head.kind) == [.put, .drop] && batch.durable == 64)
        #expect(batch.items[0].value == ByteBuffer(string: "one book"))
        #expect(batch.items[0].key == ByteBuffer(string: "cart"))
        #expect(SegmentImage(nonce: 43, start: 64, bytes: sample()).batch(at: 64) == nil)
        #expect(SegmentImage(nonce: 42, start: 72, bytes: sample()).batch(at: 72) == nil)
        var shifted = ByteBuffer(repeating: 0, count: 16)
        var bytes = sample()
        shifted.writeBuffer(&bytes)
        #expect(SegmentImage(nonce: 42, start: 48, bytes: shifted).nextBatch(from: 48) == 64)
    }

    @Test("every truncation and every flipped bit gives no batch, or one with the same records")
    func damage() {
        let whole = sample()
        let original = SegmentImage(nonce: 42, start: 64, bytes: whole).batch(at: 64)?.items.map(\.head)
        for count in 0..<whole.readableBytes {
            let cut = whole.getSlice(at: 0, length: count) ?? ByteBuffer()
            #expect(SegmentImage(nonce: 42, start: 64, bytes: cut).batch(at: 64) == nil)
        }
        for bit in 0..<whole.readableBytes * 8 {
            var bytes = whole
            let byte = bytes.getInteger(at: bit / 8, as: UInt8.self) ?? 0
            bytes.setInteger(byte ^ (1 << (bit % 8)), at: bit / 8)
            let image = SegmentImage(nonce: 42, start: 64, bytes: bytes)
            // No check covers the padding.
            if let batch = image.batch(at: 64) { #expect(batch.items.map(\.head) == original) }
            _ = image.salvage(64..<image.end)
            _ = image.nextBatch(from: 64)
        }
    }

    @Test(arguments: 0..<6)
    func `a manifest with a valid checksum and an impossible number is rejected`(field: Int) {
        var manifest = Manifest()
        manifest.segments = [Manifest.Segment(number: 1, nonce: 1, end: 100)]
        switch field {
        case 0: manifest.segments[0].end = 1 << 40
        case 1: manifest.segments[0].unsynced = .max
        case 2: manifest.segments[0].number = .max
        case 3: manifest.checkpoint = Manifest.Checkpoint(number: 1, segment: 1, offset: .max)
        case 4: manifest.nextCheckpoint = .max
        default: manifest.nextSequence = .max
        }
        var bytes = ByteBuffer()
        manifest.encode(into: &bytes)
        #expect(throws: DecodingFailure.invalid("manifest numbers")) { try Manifest(decoding: &bytes) }
    }

    @Test("truncated and mutated manifests are rejected")
    func manifests() throws {
        var manifest = Manifest()
        manifest.segments = (1...9).map { Manifest.Segment(number: $0, nonce: UInt64($0), end: 100) }
        manifest.segments[3].isDamaged = true
        manifest.segments[5].unsynced = 64
        manifest.lossSequence = 7
        var bytes = ByteBuffer()
        manifest.encode(into: &bytes)
        var whole = bytes
        let decoded = try Manifest(decoding: &whole)
        #expect(decoded == manifest)
        for count in 0..<bytes.readableBytes {
            var cut = bytes.getSlice(at: 0, length: count) ?? ByteBuffer()
            #expect(throws: DecodingFailure.self) { try Manifest(decoding: &cut) }
        }
        var generator = SeededGenerator(seed: 3)
        for _ in 0..<2000 {
            var mutated = bytes
            let index = Int(generator.below(UInt64(bytes.readableBytes)))
            let byte = mutated.getInteger(at: index, as: UInt8.self) ?? 0
            mutated.setInteger(byte ^ UInt8(1 + generator.below(255)), at: index)
            #expect(throws: DecodingFailure.self) { try Manifest(decoding: &mutated) }
        }
    }

    @Test("random bytes never decode as a batch or a header, and never trap")
    func noise() {
        var generator = SeededGenerator(seed: 8)
        for _ in 0..<300 {
            var bytes = ByteBuffer()
            for _ in 0..<Int(generator.below(60)) {
                bytes.writeInteger(generator.next())
            }
            if generator.chance(1, in: 2) { bytes.setInteger(BatchHeader.magic, at: 0) }
            let image = SegmentImage(nonce: 1, start: 0, bytes: bytes)
            #expect(image.batch(at: 0) == nil && image.nextBatch(from: 0) == nil)
            #expect(image.salvage(0..<image.end).isEmpty)
            #expect(throws: DecodingFailure.self) { try SegmentHeader(decoding: &bytes) }
        }
    }
}
