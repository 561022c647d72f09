import Causality
import StateMachines
import TableItems
import Testing

@testable import RowGroups
@testable import TableEngine

@Suite struct PagesReadTests {
    /// Stores 100 rows of space 1, each in its own page, and returns how many of these pages a step reads.
    func pagesRead(of tag: RowKeys.Tag = .item, bytes count: Int = 10_000, by step: (StepContext) throws -> Any) throws
        -> Int
    {
        let cache = PageCache(byteLimit: 0)
        let value = StoredItem(largeItem("p=a", bytes: count), stamp: 0).packed
        var parent = Page(height: 1)
        for number: UInt64 in 0..<100 {
            let key = RowKeys.key(tag, 1, number)
            parent.children.append(Subtree(Page(rows: PackedRows(key: key, value: value)), start: key))
        }
        var flush = Flush(head: 0, version: 0, firstNumber: 0, cache: cache)
        flush.addPages(below: &parent)
        // The rows of other kinds have pages that are not counted.
        parent.children = [Subtree(Page())] + parent.children + [Subtree(Page(), start: RowKeys.key(tag, 1, 100))]
        var names: Set<PageName> = []
        let reader = PageReader(cache: cache) { name in
            names.insert(name)
            return flush.pages[Int(name.number)].bytes
        }
        let rows = GroupRows(GroupTrees(root: parent), version: 0, reader: reader, limits: GroupLimits())
        _ = try step(StepContext(rows, at: CommonTime(0), limits: TableLimits()))
        return names.count
    }

    @Test func `a page of large items reads few more than it returns`() throws {
        let step = Read.range(RowKeys.all(.item), isReversed: false, limit: (.max, 200_000), itemsOf: nil)
        #expect(try pagesRead(by: step.run) == 32)
    }

    @Test(arguments: [(10, 63), (10_000, 3)])
    func `a size is estimated from a small sample`(byteCount: Int, sample: Int) throws {
        #expect(try pagesRead(bytes: byteCount, by: Measure(spaces: [1]).run) == sample)
    }

    @Test func `a space without receipts is dropped without a look at the kept replies`() throws {
        #expect(try pagesRead(of: .reply, by: Fence(version: 0, dropped: [2]).run) == 0)
    }

    @Test func `the page of an entry is read before the commit, when its loss can still fail the write`() throws {
        let work = Work.entries([RowChange(RowKeys.key(.item, 1, 50), next: .some(nil))])
        #expect(try pagesRead { try WriteDraft(work, isSole: false, in: $0) } == 1)
    }
}
