import Causality
import Hashing
import StateMachines
import VirtualDisk

@testable import Storage

/// The files of a small store, which was closed cleanly and has one segment.
struct SampleStore: Sendable {
    static let directory: String = "store"
    static let segmentName: String = FileName.segment(1)

    let files: [String: ByteBuffer]
    let segments: [SealedSegment]

    init() throws {
        let disk: VirtualFileSystem = VirtualFileSystem()
        let engine: LogEngine = try Self.open(disk)
        let objects: [Object] = MessageGenerator.samples { $0.object() }.filter { $0.encodedByteLimit < 400 }
        for (index, object) in objects.prefix(3).enumerated() {
            let record: ObjectRecord = ObjectRecord(epoch: 1, object: object)
            let (token, key): (UInt64, ByteBuffer) = (UInt64(index) << 60, ByteBuffer(string: "key\(index)"))
            var batch: WriteBatch = WriteBatch()
            batch.put(.objects, token: token, key: key, value: record.encoded(), hash: 7, state: record.state)
            if index == 1 { batch.put(.hints, token: token, key: key, value: key, hash: 7, state: .ending(9)) }
            if index == 2 { batch.drop(.objects, token: 0, key: ByteBuffer(string: "key0")) }
            _ = try engine.append(batch, durability: .sync)
        }
        try engine.close()
        segments = try SealedSegment.list(in: Self.directory, on: disk)
        var files: [String: ByteBuffer] = [:]
        for name in try disk.list(Self.directory) { files[name] = disk.contents(of: "\(Self.directory)/\(name)") }
        files[Self.segmentName] = files[Self.segmentName]?.getSlice(at: 0, length: segments[0].byteCount)
        self.files = files
    }

    /// Returns a disk with these files in ``directory``.
    static func disk(with files: [String: ByteBuffer]) -> VirtualFileSystem {
        succeeding("writing the files") {
            let disk: VirtualFileSystem = VirtualFileSystem()
            try disk.createDirectory(directory)
            for (name, bytes) in files { try disk.createFile("\(directory)/\(name)").write([bytes], at: 0) }
            return disk
        }
    }

    /// Starts an engine on the files, reads every record, writes one, compacts and stops. Each step may throw.
    static func use(_ files: [String: ByteBuffer]) {
        guard let engine = try? open(disk(with: files)) else { return }
        for space in Space.allCases {
            _ = try? engine.read(engine.scan(space, tokens: 0...UInt64.max, after: nil, limit: 64), in: space)
        }
        var batch: WriteBatch = WriteBatch()
        batch.put(.objects, token: 1 << 60, key: ByteBuffer(string: "key1"), value: ByteBuffer(), hash: 1)
        _ = try? engine.append(batch, durability: .sync)
        _ = try? engine.compactStep(budget: 1 << 16, endedBy: 10)
        try? engine.close()
    }

    private static func open(_ disk: VirtualFileSystem) throws -> LogEngine {
        var configuration: LogEngine.Configuration = LogEngine.Configuration()
        configuration.segmentByteCount = 8 << 10
        configuration.preallocationByteCount = 4 << 10
        configuration.reservedByteCount = 0
        configuration.earlierState = { ObjectStore.earlierState(of: $1, in: $0) }
        return try LogEngine(disk, directory: directory, configuration: configuration)
    }
}

// A mutation nearly always violates a checksum. These functions recompute them, so that it reaches the parser.
extension ByteBuffer {
    /// Returns a manifest or a header whose last 8 bytes are the checksum of the others.
    func withFinalChecksum() -> ByteBuffer {
        guard let content = getSlice(at: readerIndex, length: readableBytes - 8) else { return self }
        var bytes: ByteBuffer = self
        bytes.setInteger(Checksum.of(content, seed: 0), at: writerIndex - 8)
        return bytes
    }

    /// Returns a segment with valid checksums, as far as its batches and records have valid lengths.
    func withSegmentChecksums() -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(bytes: readableBytesView)
        guard let header = bytes.getSlice(at: 0, length: SegmentHeader.byteCount),
            let nonce = header.getInteger(at: 16, as: UInt64.self)
        else { return self }
        bytes.setBuffer(header.withFinalChecksum(), at: 0)
        var offset: Int = SegmentHeader.byteCount
        while let batch = BatchHeader(in: bytes, at: offset) {
            let start: Int = offset
            var checks: BatchChecks = BatchChecks()
            offset += BatchHeader.byteCount
            for _ in 0..<batch.recordCount {
                guard let head = RecordHead(in: bytes, at: offset),
                    let value = bytes.getSlice(
                        at: offset + RecordHead.byteCount + head.keyCount, length: head.valueCount)
                else { return bytes }
                bytes.setInteger(RecordHead.valueCheck(value, sequence: head.sequence), at: offset + 40)
                let checked: ByteBuffer? = bytes.getSlice(
                    at: offset + 8, length: RecordHead.byteCount - 8 + head.keyCount)
                let check: UInt64 = Checksum.of(
                    checked ?? ByteBuffer(), seed: RecordHead.seed(nonce: nonce, offset: offset))
                bytes.setInteger(check, at: offset)
                checks.append(check)
                offset += head.recordByteCount
            }
            let check: UInt64 = bytes.withUnsafeReadableBytes { bytes in
                checks.check(
                    behind: UnsafeRawBufferPointer(rebasing: bytes[start..<start + 16]),
                    seed: RecordHead.seed(nonce: nonce, offset: start))
            }
            bytes.setInteger(check, at: start + 16)
        }
        return bytes
    }

    /// Returns a checkpoint with valid checksums, as far as its blocks have valid lengths.
    func withCheckpointChecksums() -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(bytes: readableBytesView)
        guard let header = bytes.getSlice(at: 0, length: CheckpointFormat.headerByteCount),
            let number = header.getInteger(at: 12, as: UInt32.self)
        else { return self }
        bytes.setBuffer(header.withFinalChecksum(), at: 0)
        var (offset, block): (Int, Int) = (CheckpointFormat.headerByteCount, 0)
        while let count = bytes.getInteger(at: offset, as: UInt32.self),
            let space = bytes.getInteger(at: offset + 7, as: UInt8.self)
        {
            let size: Int =
                space == CheckpointFormat.endsBlock ? CheckpointFormat.endByteCount : CheckpointFormat.entryByteCount
            let start: Int = offset + CheckpointFormat.blockHeaderByteCount
            guard let entries = bytes.getSlice(at: start, length: Int(count) * size) else { break }
            bytes.setInteger(
                CheckpointFormat.check(entries, space: space, number: number, block: block), at: offset + 8)
            (offset, block) = (start + entries.readableBytes, block + 1)
        }
        return bytes
    }
}
