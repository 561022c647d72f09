import StateMachines

@testable import RowGroups

/// A group with small pages, which a test can count and lose.
struct PagedGroup {
    /// The pages that the last program has read.
    private(set) var pagesRead: Set<PageName> = []
    private var trees: GroupTrees = GroupTrees()
    private var pages: [PageName: ByteBuffer] = [:]
    private var fetched: FetchedPages = FetchedPages()
    private let cache: PageCache = PageCache(byteLimit: 0)

    mutating func run<Value>(seed: UInt64 = 0, _ program: (GroupRows) throws -> Value) throws -> Value {
        var limits = GroupLimits()
        limits.headBytes = 1024
        limits.pageBytes = 2048
        var names: Set<PageName> = []
        let reader = PageReader(cache: cache, fetched: fetched) { [pages] name in
            names.insert(name)
            return pages[name]
        }
        let rows = GroupRows(trees, version: 0, reader: reader, limits: limits, seed: seed)
        let value = try program(rows)
        if let failure = rows.failure { throw failure }
        pagesRead = names
        trees = rows.trees
        var flush = Flush(head: 0, version: 1, firstNumber: UInt64(pages.count), cache: cache)
        flush.addPages(below: &trees.root)
        for page in flush.pages { pages[page.name] = page.bytes }
        return value
    }

    /// Moves all rows out of the upper pages, into a leaf for each, and loses some of those.
    mutating func lose(where isLost: (ByteBuffer) -> Bool) throws {
        let rows = try run { try $0.rows(in: .all, limit: .max) }
        var parent = Page(height: 1)
        for row in rows {
            let start = parent.children.isEmpty ? ByteBuffer() : row.key
            parent.children.append(Subtree(Page(rows: PackedRows(key: row.key, value: row.value)), start: start))
        }
        var flush = Flush(head: 0, version: 1, firstNumber: UInt64(pages.count), cache: cache)
        flush.addPages(below: &parent)
        for page in flush.pages { pages[page.name] = page.bytes }
        for (row, child) in zip(rows, parent.children) where isLost(row.key) {
            guard let reference = child.reference else { continue }
            pages[reference.name] = ByteBuffer()
            fetched.lost[reference] = .rowsAreLost
        }
        trees.root = Page(height: 2, children: [Subtree(parent)])
    }

    /// Fills draft 1 with the present rows.
    mutating func keepState() throws {
        try run { rows in
            let all = try rows.rows(in: .all, limit: .max)
            try rows.beginDraft(as: 1)
            try rows.select(1)
            for row in all { try rows.set(row.key, to: row.value) }
        }
    }
}
