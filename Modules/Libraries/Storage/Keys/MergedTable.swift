import Hashing
import StateMachines
import Synchronization

/// The file of a key table that takes the place of those of a range of segments.
struct MergedTable: Sendable {
    let segments: ClosedRange<UInt32>
    /// The number of segments that the range had at the merge.
    let segmentCount: Int
    let seed: UInt64
    /// `nil` until a listing needs it, because its directory takes memory.
    var table: KeyTable?

    var fileName: String { "keys-\(segments.lowerBound)-\(segments.upperBound)-\(segmentCount)-\(seed).merged" }

    /// Reads the directory. Returns `nil` unless it was made from the segments that the range has now.
    func load(in engine: LogEngine) -> KeyTable? {
        guard let table = try? KeyTable(path: engine.path(fileName), on: engine.fileSystem, seed: seed) else {
            return nil
        }
        return Set(table.directory.sources).isSuperset(of: engine.tableSeeds(in: segments)) ? table : nil
    }
}

extension MergedTable {
    init?(fileName: String) {
        guard fileName.hasPrefix("keys-"), fileName.hasSuffix(".merged") else { return nil }
        let fields = fileName.dropFirst("keys-".count).dropLast(".merged".count).split(separator: "-")
        guard fields.count == 4, let first = UInt32(fields[0]), let last = UInt32(fields[1]), first <= last,
            last < .max, let count = UInt32(fields[2]), let seed = UInt64(fields[3])
        else { return nil }
        self.init(segments: first...last, segmentCount: Int(count), seed: seed)
    }

    init(of segments: ClosedRange<UInt32>, from sources: [UInt64]) {
        var bytes: ByteBuffer = ByteBuffer()
        for source in sources { bytes.writeInteger(source) }
        self.init(segments: segments, segmentCount: sources.count, seed: Checksum.of(bytes, seed: 0))
    }
}

extension SegmentState {
    /// It differs for each segment, and for each length of one: a start may find it longer than the one before did.
    var tableSeed: UInt64 { RecordHead.seed(nonce: ~nonce, offset: end) }
}

extension Catalog {
    func indices(of numbers: ClosedRange<UInt32>) -> Range<Int> {
        lowerBound(of: numbers.lowerBound)..<lowerBound(of: numbers.upperBound + 1)
    }
}

extension LogEngine {
    func tableSeeds(in numbers: ClosedRange<UInt32>) -> [UInt64] {
        catalog.withLock { $0.segments[$0.indices(of: numbers)].map(\.tableSeed) }
    }
}
