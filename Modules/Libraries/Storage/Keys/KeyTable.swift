import Hashing
import StateMachines
import Synchronization

/// Keys with their tokens in the order of their bytes, in a file or in memory. It never changes.
///
/// A table only says which keys may exist: the index knows which of them do. The module's page has the format.
final class KeyTable: Sendable {
    struct Entry: Equatable, Sendable {
        let key: ByteBuffer
        let token: UInt64
    }

    /// What stays in memory of a block.
    struct Fence: Sendable {
        /// Bytes that come after all keys of earlier blocks, and after none of this one.
        let bound: ByteBuffer
        let offsets: Range<Int>
        /// The number of keys in this block and all earlier ones.
        let total: Int
    }

    /// What stays in memory of a table.
    struct Directory: Sendable {
        var fences: [Fence] = []
        var lastKey: ByteBuffer = ByteBuffer()
        /// The highest sequence number of the records that had these keys.
        var newestSequence: UInt64 = 0
        /// For a ``MergedTable``, the seeds that the tables of its segments have.
        var sources: [UInt64] = []
    }

    enum Place: Sendable {
        case memory(ByteBuffer)
        /// The file is opened for each read, because a store may have thousands.
        case file(String, any FileSystem)
    }

    static let magic: UInt64 = 0x746f_796b_6579_7331  // "toykeys1"
    static let mergedMagic: UInt64 = 0x746f_796b_6579_7332  // "toykeys2"
    private static let trailerByteCount: Int = 12

    let directory: Directory
    private let place: Place
    private let seed: UInt64
    private let isSuspect: Atomic<Bool> = Atomic(false)

    init(_ directory: Directory, at place: Place, seed: UInt64) {
        (self.directory, self.place, self.seed) = (directory, place, seed)
    }

    /// Reads the directory of a file. Throws ``StorageFailure/damaged`` unless it was written with this seed.
    convenience init(path: String, on fileSystem: any FileSystem, seed: UInt64) throws(StorageFailure) {
        let file: any StorageFile = try fileSystem.openFile(path)
        let end: Int = try file.byteCount() - Self.trailerByteCount
        guard end >= 0 else { throw .damaged }
        var trailer: ByteBuffer = try file.read(Self.trailerByteCount, at: end)
        guard let (length, check) = trailer.readMultipleIntegers(as: (UInt32, UInt64).self), length <= end else {
            throw .damaged
        }
        var bytes: ByteBuffer = try file.read(Int(length), at: end - Int(length))
        guard Checksum.of(bytes, seed: seed) == check, let directory = try? Directory(decoding: &bytes) else {
            throw .damaged
        }
        self.init(directory, at: .file(path, fileSystem), seed: seed)
    }

    var count: Int { directory.fences.last?.total ?? 0 }

    var byteCount: Int { directory.fences.last?.offsets.upperBound ?? 0 }

    /// Returns the indices of the blocks that may have keys of a range. Never touches the disk.
    func blocks(in range: KeyRange) -> Range<Int> {
        let fences: [Fence] = directory.fences
        guard !directory.lastKey.precedes(range.start) else { return 0..<0 }
        let first: Int = max(fences.indices.partitionPoint { range.start.precedes(fences[$0].bound) } - 1, 0)
        let end: Int? = range.end.map { end in fences.indices.partitionPoint { !fences[$0].bound.precedes(end) } }
        return first..<max(end ?? fences.count, first)
    }

    /// Returns the number of keys in the blocks that lie wholly within a range, at least. Never touches the disk.
    func leastCount(in range: KeyRange) -> Int {
        let blocks: Range<Int> = blocks(in: range)
        guard blocks.count > 2 else { return 0 }
        return directory.fences[blocks.upperBound - 2].total - directory.fences[blocks.lowerBound].total
    }

    /// Whether a block could not be read.
    var hasFailed: Bool { isSuspect.load(ordering: .relaxed) }

    func block(at index: Int) throws(StorageFailure) -> KeyBlock {
        do throws(StorageFailure) {
            return try readBlock(at: index)
        } catch {
            isSuspect.store(true, ordering: .relaxed)
            throw error
        }
    }

    private func readBlock(at index: Int) throws(StorageFailure) -> KeyBlock {
        let offsets: Range<Int> = directory.fences[index].offsets
        let bytes: ByteBuffer? =
            switch place {
            case .memory(let all): all.getSlice(at: offsets.lowerBound, length: offsets.count)
            case .file(let path, let fileSystem):
                try fileSystem.openFile(path).read(offsets.count, at: offsets.lowerBound)
            }
        guard
            let block = bytes.flatMap({ KeyBlock($0, seed: RecordHead.seed(nonce: seed, offset: offsets.lowerBound)) })
        else { throw .damaged }
        return block
    }
}

extension KeyTable.Directory {
    /// Writes what follows the blocks in a file.
    func encode(seed: UInt64) -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer()
        bytes.writeMultipleIntegers(sources.isEmpty ? KeyTable.magic : KeyTable.mergedMagic, newestSequence)
        if !sources.isEmpty { bytes.writeVarint(UInt64(sources.count)) }
        for source in sources { bytes.writeInteger(source) }
        bytes.writePrefixed(lastKey)
        for fence in fences {
            bytes.writePrefixed(fence.bound)
            bytes.writeVarint(UInt64(fence.offsets.count))
            bytes.writeVarint(UInt64(fence.total))
        }
        bytes.writeMultipleIntegers(UInt32(bytes.readableBytes), Checksum.of(bytes, seed: seed))
        return bytes
    }

    fileprivate init(decoding bytes: inout ByteBuffer) throws(DecodingFailure) {
        let magic: UInt64 = try bytes.decodeInteger("magic")
        guard magic == KeyTable.magic || magic == KeyTable.mergedMagic else { throw .invalid("magic") }
        newestSequence = try bytes.decodeInteger("sequence number")
        if magic == KeyTable.mergedMagic {
            for _ in 0..<(try bytes.decodeCount(limit: Manifest.segmentLimit, "sources")) {
                sources.append(try bytes.decodeInteger("source"))
            }
        }
        lastKey = try bytes.decodePrefixed(limit: WriteBatch.keyByteLimit, "last key")
        while bytes.readableBytes > 0 {
            let bound: ByteBuffer = try bytes.decodePrefixed(limit: WriteBatch.keyByteLimit, "bound")
            let start: Int = fences.last?.offsets.upperBound ?? 0
            let length: Int = try bytes.decodeCount(limit: 1 << 20, "length of a block")
            let total: Int = try bytes.decodeCount(limit: 1 << 32, "keys")
            fences.append(KeyTable.Fence(bound: bound, offsets: start..<start + length, total: total))
        }
    }
}

extension Range<Int> {
    /// Returns the first index that meets a condition which all later ones meet too, or the upper bound.
    func partitionPoint(where isMet: (Int) -> Bool) -> Int {
        var (low, high): (Int, Int) = (lowerBound, upperBound)
        while low < high {
            let middle: Int = (low + high) / 2
            if isMet(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
