import Hashing
import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

@Suite("The format of key tables")
struct KeyTableTests {
    private func table(of keys: [Key]) -> KeyTable {
        var builder = KeyTableBuilder()
        for key in keys { builder.add(ByteBuffer(bytes: key), token: token(of: key), sequence: 1) }
        return builder.table()
    }

    @Test func `the file of a segment has the golden bytes`() throws {
        let log = try KeyedLog()
        var batch = WriteBatch()
        for (token, key) in [(3, "pear"), (1, "fig"), (2, "figs"), (1, "fig")] as [(UInt64, String)] {
            batch.put(.objects, token: token, key: ByteBuffer(string: key), value: ByteBuffer(), hash: 0)
        }
        batch.put(.hints, token: 4, key: ByteBuffer(string: "hint"), value: ByteBuffer(), hash: 0)
        try log.engine.append(batch, durability: .sync)
        // This value does not fit into the segment.
        try log.set([Key("zucchini".utf8)], valueCount: 9000)
        #expect(try log.reader.listing() == ["fig", "figs", "pear", "zucchini"].map { Key($0.utf8) })
        let file = try #require(log.disk.contents(of: "node/keys-0000000001.table"))
        #expect(file.hexadecimal == Golden.keyTable)

        // The checks are those that the module's page describes.
        let segment = log.engine.catalog.withLock { $0.segments[0] }
        let seed = ~segment.nonce ^ UInt64(segment.end) &* 0x9e37_79b9_7f4a_7c15
        for covered in [0..<51, 59..<file.readableBytes - 12] {
            let bytes = try #require(file.getSlice(at: covered.lowerBound, length: covered.count))
            let place = covered.lowerBound == 0 ? covered.upperBound : covered.upperBound + 4
            #expect(file.getInteger(at: place) == Checksum.of(bytes, seed: seed))
        }
    }

    @Test(arguments: [1] as [UInt64])
    func `tables of many blocks merge into each key of a range once`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let lists = [1500, 600, 1, 0].map { (0..<$0).map { _ in generator.awkwardKey() + generator.awkwardKey() } }
        let (tables, all) = (lists.map(table), Set(lists.joined()).sorted { $0.lexicographicallyPrecedes($1) })
        try #require(tables[0].directory.fences.count > 5)
        // Ranges begin and end at keys, and at the bounds of blocks.
        let places = tables[0].directory.fences.map { Key($0.bound.readableBytesView) } + lists[1].prefix(10)
        for round in 0..<16 {
            let (start, end) = (
                places[Int(generator.below(UInt64(places.count)))], places[Int(generator.below(UInt64(places.count)))]
            )
            let range = KeyRange(start: ByteBuffer(bytes: start), end: ByteBuffer(bytes: end))
            let due = all.drop { $0.lexicographicallyPrecedes(start) }.prefix { $0.lexicographicallyPrecedes(end) }
            var (merge, found) = (try KeyMerge(tables, in: range, isReversed: round % 2 == 1), [Key]())
            while let entry = try merge.next() { found.append(Key(entry.key.readableBytesView)) }
            let isRight = found == (round % 2 == 1 ? due.reversed() : Array(due))
            #expect(isRight, "seed \(seed), round \(round)")
            #expect(tables[0].leastCount(in: range) <= due.count, "seed \(seed), round \(round)")
        }
    }

    @Test(arguments: [0, 20, 200, 800])
    func `a directory takes under 4 bytes for each key, also with a long common prefix`(prefixCount: Int) {
        let keys = numberedKeys(0..<2000, prefix: String(repeating: "p", count: prefixCount))
        let table = table(of: keys)
        #expect(table.count == keys.count)
        #expect(table.directory.encode(seed: 0).readableBytes < 4 * keys.count)
    }

    @Test func `long keys that differ early have few fences`() {
        let table = table(of: numberedKeys(0..<640).map { $0 + Key(repeating: 1, count: 1000) })
        #expect(table.directory.fences.count <= 10)
    }

    @Test func `the longest keys are listed from a file`() throws {
        var log = try KeyedLog()
        let keys = (0..<6).map { Key(repeating: 1, count: WriteBatch.keyByteLimit - 1) + [$0] }
        try log.set(keys)
        try log.set([[2]])
        log.reader.buildKeyTables(byteLimit: .max)
        log = try log.restarted()
        #expect(try log.reads(listing: keys + [[2]]).ofSegments.byteCount < 1000)
    }

    @Test func `runs stay few while keys are added one at a time`() throws {
        var runs = KeyRuns()
        for key in numberedKeys(0..<300) {
            var builder = KeyTableBuilder()
            builder.add(ByteBuffer(bytes: key), token: 1, sequence: 1)
            try runs.add(builder)
            #expect(runs.tables.count <= 8)
        }
        #expect(runs.tables.reduce(0) { $0 + $1.count } == 300)
    }
}
