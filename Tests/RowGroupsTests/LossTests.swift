import StateMachines
import Testing

@testable import RowGroups

@Suite struct LossTests {
    private let nodes = Nodes()

    init() {
        nodes.send("fill 100")
        nodes.isHeadLost = true
    }

    @Test func `a lost head can come back whole after reads, writes and sweeps`() {
        #expect(nodes.send("get 7").text == "not applied: damaged")
        nodes.send("set a 1", at: 1)
        let pages = nodes.pages
        nodes.tell(0, .sweepIsDue(group: nodes.group))
        nodes.wait(seconds: 600)
        #expect(nodes.outcomes[2].text == "not applied: damaged")
        #expect(nodes.isHeadLost && nodes.pages == pages)
        nodes.isHeadLost = false
        #expect(nodes.send("get 7").text == "0123456789")
    }

    @Test(arguments: ["snap 1", "snap 1 1"])
    func `a snapshot pin does not give up a lost head`(program: String) {
        nodes.send("get a")
        #expect(nodes.send(program).text == "not applied: damaged" && nodes.isHeadLost)
    }

    @Test func `a group without its head is cleared under a new ID, and its pages go`() throws {
        let old = try KnownHead(decoding: nodes.head).head?.id
        nodes.send("clear, set a 1")
        nodes.wait(seconds: 600)
        #expect(nodes.send("get a").text == "1" && nodes.send("get 7").text == "nil")
        #expect(try KnownHead(decoding: nodes.head).head?.id != old)
        #expect(nodes.pages.isEmpty)
    }

    @Test func `the rows of a lost head do not count as absent while a draft is filled`() {
        nodes.send("get a")
        nodes.send("draft 1, select 1, set a 1")
        #expect(!nodes.isHeadLost && nodes.send("get a").text == "not applied: damaged")
        #expect(nodes.send("install 1, get a").text == "1")
    }

    @Test func `a group is not empty if its runner has ended just after the burial`() {
        let next = Nodes()
        next.head = GroupKeys.lossMark
        #expect(next.send("get a").text == "not applied: damaged")
        #expect(next.send("clear, set a 1, get a").text == "1")
    }

    @Test(arguments: UInt64(0)..<12)
    func `giving up lost pages keeps exactly the rows that could be read`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        var cache = PageCache(byteLimit: 0)
        var pages: [PageName: ByteBuffer] = [:]
        var fetched = FetchedPages()
        var trees = GroupTrees()
        func reader() -> PageReader { PageReader(cache: cache, fetched: fetched) { pages[$0] } }
        func open() -> GroupRows { GroupRows(trees, version: 0, reader: reader(), limits: .small) }
        func change(_ body: (GroupRows) throws -> Void) throws {
            let rows = open()
            try body(rows)
            trees = rows.trees
            var flush = Flush(head: 1, version: 1, firstNumber: generator.next(), cache: cache)
            flush.addPages(below: &trees.root)
            for page in flush.pages { pages[page.name] = page.bytes }
        }
        func lose(below parent: Page) throws {
            for child in parent.children {
                try lose(below: reader().page(of: child))
                guard let page = child.reference, fetched.lost.isEmpty || generator.below(6) == 0 else { continue }
                pages[page.name] = nil
                fetched.lost[page] = .rowsAreLost
            }
        }
        let keys = (100..<300).map { bytes("\($0)") }
        for step in 0..<400 {
            let key = keys[Int(generator.below(200))]
            try change { if step % 5 == 0 { try $0.remove(key) } else { try $0.set(key, to: bytes("\(step)")) } }
        }
        try lose(below: trees.root)
        cache = PageCache(byteLimit: 0)
        let readable = keys.filter { (try? open().value(for: $0)) != nil }
        var cursor: ByteBuffer? = ByteBuffer()
        while let start = cursor {
            let search = try open().searchGaps(in: KeyRange(start: start, end: nil))
            try change { try $0.giveUp(search.gaps + search.gaps) }
            cursor = search.next
        }
        #expect(try open().rows(in: .all, limit: .max).map(\.key) == readable)
        #expect(try open().count(in: .all) == readable.count)
        for key in keys { try change { try $0.set(key, to: key) } }
        #expect(try open().count(in: .all) == keys.count)
    }
}
