import StateMachines
import Testing

@testable import RowGroups

@Suite struct ScrubTests {
    private let start = ByteBuffer()
    private let middle = ByteBuffer(string: "m")
    private let lost = GroupOutcome.notApplied(GroupFailure(.damaged, ""))
    private let down = GroupOutcome.notApplied(GroupFailure(.unavailable, ""))
    private var progress = ScrubProgress(first: .zero)

    /// Takes a step, and checks where it begins and what holds afterwards.
    private mutating func step(
        from cursor: ByteBuffer, _ outcome: GroupOutcome, isDamaged: Bool, wait: Int,
        at place: SourceLocation = #_sourceLocation
    ) {
        let expected = ScrubProgram.request(from: cursor, readsLeaves: progress.isDamaged).program
        let program = progress.beginStep(readingLeaves: false, at: .zero).program
        progress.endStep(with: outcome, at: .zero)
        #expect(program == expected && progress.isDamaged == isDamaged, sourceLocation: place)
        #expect(progress.due == Instant.zero.advanced(by: .seconds(wait)), sourceLocation: place)
    }

    @Test mutating func `an owner that is down neither raises nor ends an alarm`() {
        step(from: start, down, isDamaged: false, wait: 3)
        step(from: start, lost, isDamaged: true, wait: 3)
        step(from: start, down, isDamaged: true, wait: 3)
        step(from: start, .done(middle), isDamaged: true, wait: 0)
        step(from: middle, .done(start), isDamaged: false, wait: 3600)
    }

    @Test mutating func `damage that a program finds behind the cursor outlasts the pass`() {
        step(from: start, .done(middle), isDamaged: false, wait: 0)
        progress.noteDamage()
        step(from: middle, .done(start), isDamaged: true, wait: 0)
        step(from: start, .done(start), isDamaged: false, wait: 3600)
        progress.noteDamage()
        #expect(progress.isDamaged && progress.due == .zero)
    }

    @Test(arguments: [(60, 3660), (1000, 10_000), (50_000, 136_400)])
    mutating func `a long pass is followed by a long rest`(seconds: Int, next: Int) {
        _ = progress.beginStep(readingLeaves: false, at: Instant.zero.advanced(by: .seconds(5)))
        progress.endStep(with: .done(start), at: Instant.zero.advanced(by: .seconds(5 + seconds)))
        #expect(progress.due == Instant.zero.advanced(by: .seconds(5 + next)))
    }

    /// A tree of about 800 KB, in pages of the usual proportions.
    private static func largeTree() throws -> StoredTree {
        let tree = try StoredTree()
        (tree.limits.pageBytes, tree.limits.fanout) = (4 << 10, 8)
        try tree.run { for number in 0..<800 { try $0.set(key(number), to: ByteBuffer(repeating: 1, count: 1000)) } }
        return tree
    }

    /// Runs a pass, and returns its steps and the pages that it has loaded.
    private func pass(over tree: StoredTree, readsLeaves: Bool, cache: PageCache = PageCache(byteLimit: 0))
        throws(GroupFailure) -> (steps: Int, loaded: Set<PageName>)
    {
        var (cursor, steps, loaded) = (start, 0, Set<PageName>())
        repeat {
            let reader = PageReader(cache: cache) {
                loaded.insert($0)
                return tree.pages[$0]
            }
            reader.isStored = { tree.pages[$0] != nil }
            let rows = GroupRows(tree.head.trees, version: tree.head.version, reader: reader, limits: tree.limits)
            let program = ScrubProgram.request(from: cursor, readsLeaves: readsLeaves).program
            (cursor, steps) = (try ScrubProgram.run(program, on: rows)?.output ?? middle, steps + 1)
        } while cursor != start && steps < 100
        return (steps, loaded)
    }

    private func names(in tree: StoredTree, ofHeights heights: some RangeExpression<Int>) throws -> Set<PageName> {
        Set(
            try tree.pages.filter {
                var bytes = $0.value
                return heights.contains(try Page(decoding: &bytes).height)
            }.keys)
    }

    @Test(arguments: [true, false])
    func `a pass goes in steps, and keeps the lowest pages out of the cache`(readsLeaves: Bool) throws {
        let (tree, cache) = (try Self.largeTree(), PageCache(byteLimit: 64 << 20))
        let first = try pass(over: tree, readsLeaves: readsLeaves, cache: cache)
        let lowest = readsLeaves ? 0 : 1
        #expect(try first.loaded == names(in: tree, ofHeights: lowest...))
        #expect(readsLeaves ? 3...6 ~= first.steps : first.steps == 1)
        let second = try pass(over: tree, readsLeaves: readsLeaves, cache: cache)
        #expect(try second.loaded == names(in: tree, ofHeights: lowest...1))
    }

    @Test func `a pass misses no page, although it reads no leaf`() throws {
        let tree = try Self.largeTree()
        for (name, bytes) in tree.pages {
            tree.pages[name] = nil
            #expect(throws: GroupFailure.rowsAreElsewhere) { try pass(over: tree, readsLeaves: false) }
            tree.pages[name] = bytes
        }
    }

    @Test func `the leaves of a small store are read each hour, and few of a large one`() {
        var allowance = ScrubAllowance()
        func readingSteps(endingWith next: ByteBuffer, atSecond second: Int) -> Int {
            (0..<100).count { _ in
                defer { allowance.endStep(with: .done(next)) }
                return allowance.allowsLeaves(at: Instant.zero.advanced(by: .seconds(second)))
            }
        }
        #expect(readingSteps(endingWith: start, atSecond: 0) == 100)
        #expect([1, 3599, 3600].map { readingSteps(endingWith: middle, atSecond: $0) } == [32, 0, 32])
    }
}
