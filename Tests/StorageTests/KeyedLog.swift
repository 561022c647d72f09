import Hashing
import StateMachines
import Testing
import VirtualDisk

@testable import Storage

typealias Key = [UInt8]

func token(of key: Key) -> UInt64 { Checksum.of(ByteBuffer(bytes: key), seed: 1) }

/// Returns keys whose order is that of their numbers.
func numberedKeys(_ numbers: Range<Int>, prefix: String = "key/") -> [Key] {
    numbers.map { Key((prefix + String(1_000_000 + $0).dropFirst()).utf8) }
}

extension ByteBuffer {
    var hexadecimal: String { readableBytesView.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined() }
}

extension KeyRange {
    static let all = KeyRange(prefix: ByteBuffer())
}

extension ObjectReader {
    /// Returns the keys of a range from all of its pages.
    func listing(_ range: KeyRange = .all, isReversed: Bool = false, limit: Int = 1000) throws -> [Key] {
        var (all, rest) = ([Key](), Optional(range))
        while let range = rest {
            let page = try keys(in: range, isReversed: isReversed, limit: limit) { _ in true }
            all += page.keys.map { Key($0.key.readableBytesView) }
            rest = page.last.map { range.after($0, isReversed: isReversed) }
        }
        return all
    }
}

/// A log engine with small segments on a virtual disk, and a reader of its keys.
struct KeyedLog {
    let disk: VirtualFileSystem
    let meter: MeteredDisk
    let engine: LogEngine
    let reader: ObjectReader

    init(on disk: VirtualFileSystem = VirtualFileSystem(), _ change: (inout LogEngine.Configuration) -> Void = { _ in })
        throws
    {
        var configuration = Harness.configuration(1)
        change(&configuration)
        (self.disk, meter) = (disk, MeteredDisk(disk))
        engine = try LogEngine(meter, directory: "node", configuration: configuration)
        reader = ObjectReader(engine: engine)
    }

    /// Stores the keys in batches of ten, or drops them if `valueCount` is `nil`.
    func set(_ keys: [Key], valueCount: Int? = 100) throws {
        for start in stride(from: 0, to: keys.count, by: 10) {
            var batch = WriteBatch()
            for key in keys[start...].prefix(10) {
                if let valueCount {
                    let value = ByteBuffer(repeating: 7, count: valueCount)
                    batch.put(.objects, token: token(of: key), key: ByteBuffer(bytes: key), value: value, hash: 1)
                } else {
                    batch.drop(.objects, token: token(of: key), key: ByteBuffer(bytes: key))
                }
            }
            try engine.append(batch, durability: .sync)
        }
    }

    /// Returns the reads of a listing, which has to give these keys.
    func reads(listing keys: [Key], in range: KeyRange = .all) throws -> [MeteredDisk.Read] {
        var found: [Key] = []
        let reads = try meter.reads { found = try reader.listing(range) }
        #expect(found == keys)
        return reads
    }

    func restarted() throws -> KeyedLog {
        try engine.close()
        disk.endProcess()
        return try KeyedLog(on: disk)
    }

    func compact() throws {
        while try engine.compactStep(budget: 64 << 10).hasMore {}
    }

    /// The numbers of the segments, the lowest first.
    var segments: [UInt32] { get throws { try disk.list("node").compactMap(FileName.segmentNumber) } }

    /// The numbers of the segments that have a key table, the lowest first.
    var tables: [UInt32] { get throws { try disk.list("node").compactMap(FileName.keyTableNumber) } }

    /// Flips a bit in the first byte of a key in the log.
    func damage(_ key: Key) throws {
        for number in try segments {
            let path = "node/" + FileName.segment(number)
            guard let place = disk.contents(of: path)?.readableBytesView.firstRange(of: key) else { continue }
            disk.flipBits(1, in: path, at: place.lowerBound)
            return
        }
        Issue.record("no segment has \(key)")
    }
}
