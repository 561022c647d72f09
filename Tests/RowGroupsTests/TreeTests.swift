import StateMachines
import Testing

@testable import RowGroups

@Suite struct TreeTests {
    @Test(arguments: 1...10 as ClosedRange<UInt64>)
    func `random changes give the rows of a dictionary, in pages within their limits`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let tree = try StoredTree()
        (tree.limits.fanout, tree.limits.pageBytes) = (3 + Int(seed % 3), 64 << (seed % 2))
        // Only a head that is smaller than a page leads to a stack.
        if seed > 6 { tree.limits.headBytes = 16 }
        var model: [[UInt8]: ByteBuffer] = [:]
        // Keys are often prefixes of each other, and one is empty.
        func anyKey() -> [UInt8] { (0..<generator.below(6)).map { _ in [0, 1, 128, 255][Int(generator.below(4))] } }
        for step in 0..<150 {
            try tree.run { rows in
                let range = KeyRange(
                    start: ByteBuffer(bytes: anyKey()), end: step % 5 == 0 ? nil : ByteBuffer(bytes: anyKey()))
                let inside = model.keys.filter { range.contains(ByteBuffer(bytes: $0)) }
                    .sorted { $0.lexicographicallyPrecedes($1) }
                let (isReversed, limit) = (step % 2 == 0, 1 << generator.below(10))
                let expected = (isReversed ? inside.reversed() : inside).prefix(limit)
                let found = try rows.rows(in: range, isReversed: isReversed, limit: limit)
                try #require(found.map(\.key) == expected.map { ByteBuffer(bytes: $0) })
                try #require(found.map(\.value) == expected.map { model[$0] })
                try #require(try rows.count(in: range) == inside.count)
                for rank in [0, inside.count / 3, max(inside.count - 1, 0), inside.count] {
                    try #require(
                        try rows.key(in: range, atRank: rank)
                            == inside.dropFirst(rank).first.map { ByteBuffer(bytes: $0) })
                }
                switch generator.below(10) {
                case 0:
                    try rows.remove(range)
                    for key in inside { model[key] = nil }
                case 1, 2:
                    for key in expected {
                        try rows.remove(ByteBuffer(bytes: key))
                        model[key] = nil
                    }
                default:
                    for _ in 0..<generator.below(seed > 6 && step % 8 > 0 ? 5 : 40) {
                        let key = anyKey()
                        let value = ByteBuffer(
                            repeating: UInt8(step), count: generator.chance(1, in: 40) ? 300 : step % 9)
                        try #require(try rows.value(for: ByteBuffer(bytes: key)) == model[key])
                        try rows.set(ByteBuffer(bytes: key), to: value)
                        model[key] = value
                    }
                }
            }
            try #require(try checkPages(below: tree.head.trees.root, within: .all, of: tree) == tree.pages.count)
        }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `a long program reads its own changes, and alters neither its earlier results nor the tree before it`(
        seed: UInt64
    ) throws {
        var generator = SeededGenerator(seed: seed)
        let tree = try StoredTree()
        // Keys first differ in their leads, in their first words, or behind these.
        func name(_ number: Int) -> ByteBuffer {
            bytes(String(repeating: "k", count: 2 * Int(seed) - 2) + "\(1000 + number)")
        }
        var model = [ByteBuffer?](repeating: nil, count: 400)
        var size: Int { model.compactMap(\.self).reduce(0) { $0 + name(0).readableBytes + $1.readableBytes } }
        for _ in 0..<6 {
            let before = (head: tree.head, bytes: tree.head.encoded, size: size)
            try tree.run { rows in
                for step in 0..<120 {
                    let first = Int(generator.below(388))
                    let numbers = first..<first + Int(generator.below(12))
                    let range = KeyRange(start: name(first), end: name(numbers.upperBound))
                    let expected = model[numbers].compactMap(\.self)
                    let found = try rows.rows(in: range, isReversed: true, limit: .max)
                    try #require(try rows.count(in: range) == expected.count, "step \(step)")
                    if generator.chance(1, in: 2) {
                        try #require(try rows.remove(range)?.map(\.value) == expected, "step \(step)")
                        try #require(rows.writtenKeys?.suffix(found.count).reversed() == found.map(\.key))
                        for number in numbers { model[number] = nil }
                    } else {
                        for number in numbers {
                            let value = ByteBuffer(repeating: UInt8(step), count: step % 20)
                            try #require(try rows.set(name(number), to: value) == model[number], "step \(step)")
                            model[number] = value
                        }
                    }
                    try #require(found.reversed().map(\.value) == expected, "step \(step)")
                }
                try #require(rows.growth == size - before.size)
            }
            try #require(before.head.encoded == before.bytes)
            try #require(try checkPages(below: tree.head.trees.root, within: .all, of: tree) == tree.pages.count)
        }
    }

    @Test func `neither removals nor replaced rows use up the limit of a program`() throws {
        let tree = try StoredTree(rows: 3000)
        tree.limits.programBytes = 10_000
        try tree.run { rows in
            for first in stride(from: 0, to: 3000, by: 2) {
                try rows.remove(keys(first..<first + 2))
                try rows.set(key(3000), to: key(first))
            }
            #expect(try rows.count(in: .all) == 1)
            #expect(rows.writtenKeys == nil)
        }
    }

    /// Returns the number of pages.
    private func checkPages(below parent: Page, within range: KeyRange, of tree: StoredTree) throws -> Int {
        try parent.children.indices.reduce(0) { count, index in
            let page = try tree.reader.page(of: parent.children[index])
            let own = try #require(range.overlap(with: parent.range(ofChild: index)))
            let isOneRow = page.height == 0 && page.rows.indices.count == 1
            try #require(
                !page.isEmpty && page.rows.indices(in: own) == page.rows.indices
                    && page.children.count <= tree.limits.fanout && page.byteCount == parent.children[index].byteCount
                    && (isOneRow || page.rows.weight(of: page.rows.indices) <= tree.limits.pageBytes))
            return count + 1 + (try checkPages(below: page, within: own, of: tree))
        }
    }

    @Test func `a random write costs less than a page, although the tree has several levels`() throws {
        let tree = try StoredTree(rows: 8000)
        var generator = SeededGenerator(seed: 1)
        for _ in 0..<4000 { try tree.run { try $0.set(key(Int(generator.below(8000))), to: bytes("9876543210")) } }
        #expect(tree.head.trees.root.height >= 5)
        #expect(tree.bytesWritten / 4000 < tree.limits.pageBytes)
    }

    @Test func `a stack saves a fifth of the bytes of random writes`() throws {
        let written = try [0, 7].map { stackPages in
            let tree = try StoredTree(rows: 1000)
            tree.limits.headBytes = 64
            tree.limits.stackPages = stackPages
            var generator = SeededGenerator(seed: 1)
            for _ in 0..<1000 { try tree.run { try $0.set(key(Int(generator.below(1000))), to: bytes("9876543210")) } }
            return tree.bytesWritten
        }
        #expect(written[1] < written[0] * 4 / 5)
    }

    @Test(arguments: [(1000, 3, 3), (1000, 20, 6), (36, 20, 2)])
    func `a stack ends at its number of pages, at the size of a page, or at a quarter of the rows`(
        rows: Int, stackPages: Int, expected: Int
    ) throws {
        let tree = try StoredTree(rows: rows)
        tree.limits.headBytes = 64
        tree.limits.stackPages = stackPages
        var depths: Set<Int> = []
        for number in 0..<32 {
            try tree.run { try $0.set(key(0), to: ByteBuffer(repeating: UInt8(number), count: 70)) }
            let path = sequence(first: tree.head.trees.root) { try? $0.children.first.map(tree.reader.page) }
            depths.insert(Array(path).prefix { $0.children.count == 1 }.count - 1)
        }
        #expect(depths == Set(0...expected))
    }

    /// Release 0.5 makes no stack, and edits trees in this way.
    @Test func `a runner without stacks takes over a tree that has one`() throws {
        let tree = try StoredTree(rows: 1000)
        let value = ByteBuffer(repeating: 1, count: 130)
        for number in 0..<60 {
            tree.limits.stackPages = number % 3 == 2 ? 0 : 7
            try tree.run { try $0.set(key(number * 16), to: value) }
            try #require(try checkPages(below: tree.head.trees.root, within: .all, of: tree) == tree.pages.count)
        }
        #expect(try tree.reader.page(of: tree.head.trees.root.children[0]).children.count > 1)
        try tree.run { rows in
            let changed = try rows.rows(in: .all, limit: .max).filter { $0.value == value }
            #expect(changed.map(\.key) == (0..<60).map { key($0 * 16) })
        }
    }

    @Test func `the removal of a range reads only the pages near its ends, and frees the others`() throws {
        let tree = try StoredTree(rows: 8000)
        let height = tree.head.trees.root.height
        #expect(tree.pages.count > 500)
        try tree.run { try $0.remove(keys(10..<7990)) }
        #expect(tree.pagesRead <= 6 * height)
        #expect(tree.pages.count <= 3)
        try tree.run {
            let left = try $0.rows(in: .all, limit: 99)
            #expect(left.map(\.key) == (Array(0..<10) + (7990..<8000)).map(key))
        }
    }

    @Test(arguments: [false, true])
    func `a queue passes few removals to find its next element`(isReversed: Bool) throws {
        let tree = try StoredTree(rows: 1000)
        tree.limits.pageBytes = 4096
        for _ in 0..<900 {
            var passed = 0
            try tree.reader.scan(.all, isReversed: isReversed, in: tree.head.trees.root) { _, value in
                passed += 1
                return value == nil
            }
            try #require(passed <= tree.limits.gapRows + 2)
            try tree.run { try $0.remove($0.rows(in: .all, isReversed: isReversed, limit: 1)[0].key) }
        }
    }

    @Test func `a short queue in a large group writes no page`() throws {
        let tree = try StoredTree(rows: 1001)
        for number in 2000..<2200 {
            if number == 2010 { tree.bytesWritten = 0 }
            try tree.run { try $0.set(key(number), to: bytes("job")) }
            try tree.run { try $0.remove(key(number)) }
        }
        #expect(tree.bytesWritten == 0)
    }

    @Test func `the removal of a large row frees its page at once`() throws {
        let tree = try StoredTree(rows: 100)
        try tree.run { try $0.set(key(50), to: ByteBuffer(repeating: 1, count: 100_000)) }
        try tree.run { try $0.remove(key(50)) }
        #expect(tree.storedBytes < 5000)
    }

    @Test func `pages are joined when most of their rows are gone`() throws {
        let tree = try StoredTree(rows: 2000)
        let before = tree.pages.count
        try tree.run { for number in 0..<2000 where number % 14 != 0 { try $0.remove(key(number)) } }
        #expect(tree.pages.count < before / 3)
    }

    @Test func `the cache keeps what is used, and stays within its limit`() {
        let cache = PageCache(byteLimit: 16 << 10)
        let page = Page(rows: PackedRows(key: key(0), value: ByteBuffer(repeating: 0, count: 1000)))
        let names = (0..<100).map {
            PageReference(name: PageName(head: 1, version: 1, number: $0), checksum: 0, height: 0)
        }
        for name in names {
            cache.insert(page, as: name)
            #expect(cache.page(names[0])?.page == page)
        }
        #expect(names[1..<84].allSatisfy { cache.page($0) == nil })
    }

    @Test(arguments: [1, 2, 20])
    func `a program removes more than it may write`(rowsAtOnce: Int) throws {
        let tree = try StoredTree()
        try tree.run { for number in 0..<120 { try $0.set(key(number), to: ByteBuffer(repeating: 1, count: 20_000)) } }
        tree.limits.programBytes = 100_000
        try tree.run { rows in
            for first in stride(from: 0, to: 120, by: 2 * rowsAtOnce) {
                if rowsAtOnce == 1 {
                    try rows.remove(key(first))
                } else {
                    try rows.remove(keys(first..<first + rowsAtOnce))
                }
            }
            #expect(try rows.count(in: .all) == 60)
        }
    }

    @Test func `neither a huge page, a repeated one nor a removed one pushes others out of the cache`() {
        let cache = PageCache(byteLimit: 16 << 10)
        let page = Page(rows: PackedRows(key: key(0), value: ByteBuffer(repeating: 0, count: 1000)))
        let huge = Page(rows: PackedRows(key: key(0), value: ByteBuffer(repeating: 0, count: 9000)))
        cache.insert(page, as: reference(0))
        for _ in 0..<20 {
            cache.insert(huge, as: reference(1))
            for _ in 0..<2 { cache.insert(page, as: reference(2)) }
            cache.remove(reference(2))
        }
        #expect((0..<3).map { cache.page(reference($0))?.page } == [page, nil, nil])
    }

    @Test func `a scan ends with the row that reaches a limit`() throws {
        try StoredTree(rows: 9).run { rows in
            let counts = try [0, 2, 9].map { try rows.rows(in: .all, limit: $0, byteLimit: 30).count }
            #expect(counts == [0, 2, 3])
        }
    }

    @Test func `the pages that a program rewrites take its room`() throws {
        let tree = try StoredTree()
        tree.limits.stackPages = 0
        try tree.run { try $0.set(key(0), to: ByteBuffer(repeating: 1, count: 2000)) }
        tree.limits.programBytes = 16_000
        try tree.run { rows in
            #expect(rows.hasRoom)
            try rows.set(key(1), to: ByteBuffer(repeating: 1, count: 200))
            #expect(!rows.hasRoom)
        }
    }

    @Test func `the removal of a range pays neither for its rows nor for a large neighbour`() throws {
        let tree = try StoredTree()
        tree.limits.fanout = 16
        try tree.run { rows in
            for number in 0..<8 { try rows.set(key(10 * number), to: ByteBuffer(repeating: 1, count: 2000)) }
        }
        tree.limits.programBytes = 3000
        try tree.run { for first in [1, 21, 41] { try $0.remove(keys(first..<first + 10)) } }
        #expect(tree.storedBytes < 11_000)
    }

    @Test func `removals move down once they hide a quarter of a child`() throws {
        let tree = try StoredTree()
        tree.limits.stackPages = 0
        for size in [300, 2000] { try tree.run { try $0.set(key(size), to: ByteBuffer(repeating: 1, count: size)) } }
        try tree.run { try $0.remove(key(300)) }
        #expect(tree.storedBytes < 2300)
    }

    @Test func `a program that ignores a failure can neither go on nor succeed`() {
        var group = IdealGroup()
        #expect(throws: GroupFailure.self) {
            try group.run(seed: 0) { rows in
                try? rows.select(1)
                #expect((try? rows.count(in: .all)) == nil)
                return ProgramEnd(ByteBuffer())
            }
        }
    }

    @Test func `a page counts as missing unless it has the checksum and the height that its parent names`() throws {
        let tree = try StoredTree(rows: 10)
        let top = try #require(tree.head.trees.tops.first)
        var page = try #require(tree.pages[top.name])
        #expect(Page(page, of: PageReference(name: top.name, checksum: top.checksum, height: 1)) == nil)
        page.setString("x", at: page.writerIndex - 2)
        #expect(try GroupCensus(head: tree.head.encoded) { _ in page }.missing == [top.name])
    }

    @Test func `rows from scattered pages do not keep these pages in memory`() throws {
        let tree = try StoredTree(rows: 2000)
        try tree.run { rows in
            let held = try (0..<2000).flatMap { number in
                try [#require(try rows.value(for: key(number)))]
                    + rows.rows(in: keys(number..<2000), limit: 1).flatMap { [$0.key, $0.value] }
            }
            #expect(held.reduce(0) { $0 + $1.storageCapacity } < 32 * held.count)
        }
    }
}
