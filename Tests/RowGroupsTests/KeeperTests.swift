import StateMachines
import Testing

@testable import RowGroups

/// A member's copy of a group, with a keeper whose effects it carries out.
private final class Replica: LocalGroup {
    enum Change {
        case head(ByteBuffer)
        case page(PageName, ByteBuffer?)
    }

    var isFull = false
    var reads = 0
    var earlierHead: ByteBuffer?
    private(set) var record: ByteBuffer?
    private(set) var spared: [PageName: ByteBuffer] = [:]
    var keeper: GroupKeeper
    private var pages: [PageName: ByteBuffer]
    private var earlierPages: [PageName: ByteBuffer] = [:]

    init(of tree: StoredTree) {
        earlierHead = tree.head.encoded
        pages = tree.pages
        keeper = GroupKeeper(head: earlierHead, record: nil)
    }

    var hasSparedPages: Bool { !spared.isEmpty }
    func has(_ page: PageName) -> Bool { pages[page] != nil }
    func hasRoom(for byteCount: Int) -> Bool { !isFull }

    func bytes(of page: PageName) -> ByteBuffer? {
        reads += 1
        return pages[page] ?? earlierPages[page] ?? spared[page]
    }

    func restart() { keeper = GroupKeeper(head: earlierHead, record: record) }

    func census(of head: ByteBuffer?, withSpared: Bool) throws -> GroupCensus {
        try GroupCensus(head: head) { pages[$0] ?? (withSpared ? spared[$0] : nil) }
    }

    @discardableResult
    func commit(_ changes: [Change], budget: Int = .max) -> [GroupKeeper.Effect] {
        var head = earlierHead
        for change in changes {
            switch change {
            case .head(let new):
                head = new
                keeper.note(head: new)
            case .page(let name, let new?):
                pages[name] = new
                keeper.note(stored: name, bytes: new)
            case .page(let name, nil):
                earlierPages[name] = pages.removeValue(forKey: name)
                keeper.note(deleted: name)
            }
        }
        let effects = keeper.decide(in: self, budget: budget)
        for effect in effects {
            switch effect {
            case .keep(let kept): record = kept
            case .spare(let name, let page): spared[name] = page
            case .keepNothing, .release:
                record = effect == .release ? nil : ByteBuffer()
                spared = [:]
            }
        }
        earlierHead = head
        earlierPages = [:]
        return effects
    }

    func handOver(_ page: PageName) -> [GroupKeeper.Effect] {
        pages[page] = nil
        keeper.noteHandover()
        return commit([])
    }
}

@Suite struct KeeperTests {
    private typealias Swap = (pages: [Replica.Change], head: Replica.Change, deletes: [Replica.Change])

    /// Rewrites or removes some rows, and returns what the runner sends.
    private func change(_ numbers: Range<Int>, in tree: StoredTree, removes: Bool = false) throws -> Swap {
        let before = tree.pages
        try tree.run { rows in
            if removes { return _ = try rows.remove(keys(numbers)) }
            for number in numbers { try rows.set(key(number), to: bytes("9876543210")) }
        }
        let names = Set(before.keys).symmetricDifference(tree.pages.keys).sorted { $0.description < $1.description }
        let pages: [Replica.Change] = names.filter { before[$0] == nil }.map { .page($0, tree.pages[$0]) }
        let deletes: [Replica.Change] = names.filter { before[$0] != nil }.map { .page($0, nil) }
        return (pages, .head(tree.head.encoded), deletes)
    }

    @Test func `a member that misses nothing records nothing, and reads only about the pages that change`() throws {
        let tree = try StoredTree(rows: 3000)
        let replica = Replica(of: tree)
        var changed = 0
        for first in stride(from: 0, to: 3000, by: 100) {
            let swap = try change(first..<first + 20, in: tree)
            for batch in [swap.pages, [swap.head], swap.deletes] { #expect(replica.commit(batch) == []) }
            changed += swap.pages.count + swap.deletes.count
        }
        #expect(replica.reads <= 3 * changed)
        replica.reads = 0
        #expect(replica.commit([.head(tree.head.encoded)]) == [])
        #expect(replica.reads == 0)
    }

    @Test func `a member reads no page of a small tree that it has seen grow`() throws {
        let tree = try StoredTree(rows: 0)
        let replica = Replica(of: tree)
        var deleteCount = 0
        for first in [0, 20, 40, 0, 20, 40, 10, 30] {
            let swap = try change(first..<first + 20, in: tree)
            for batch in [swap.pages, [swap.head], swap.deletes] { #expect(replica.commit(batch) == []) }
            deleteCount += swap.deletes.count
        }
        #expect(deleteCount > 0)
        #expect(replica.reads == 0)
    }

    @Test func `replaced pages are spared once the head has gone back to them`() throws {
        let tree = try StoredTree(rows: 400)
        let replica = Replica(of: tree)
        let first = tree.head.encoded
        let swap = try change(0..<100, in: tree)
        for batch in [swap.pages, [swap.head], [.head(first)], swap.deletes] { replica.commit(batch) }
        #expect(replica.record == first)
        #expect(replica.spared.count == swap.deletes.count)
    }

    @Test(arguments: 0..<8 as Range<UInt64>)
    func `in any order of arrival, a member keeps just its last whole state`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let tree = try StoredTree(rows: 400)
        let replica = Replica(of: tree)
        var lastWhole = replica.earlierHead
        var late: [Replica.Change] = []
        for _ in 0..<40 {
            let first = Int(generator.below(400))
            let numbers = first..<first + 1 + Int(generator.below(80))
            let swap = try change(numbers, in: tree, removes: generator.chance(1, in: 5))
            late += swap.pages + swap.deletes
            late.append(swap.head)
            late.shuffle(using: &generator)
            while !late.isEmpty, !generator.chance(1, in: 8) {
                if generator.chance(1, in: 20) { replica.restart() }
                let count = min(1 + Int(generator.below(3)), late.count)
                replica.commit(late.suffix(count))
                late.removeLast(count)
                let isWhole = try replica.census(of: replica.earlierHead, withSpared: false).missing.isEmpty
                if isWhole { lastWhole = replica.earlierHead }
                let kept = try replica.census(of: lastWhole, withSpared: true)
                try #require(replica.record == (isWhole ? nil : lastWhole))
                try #require(kept.missing.isEmpty && kept.present.isSuperset(of: replica.spared.keys))
            }
        }
    }

    @Test func `a check in small steps ends although the group keeps changing`() throws {
        let tree = try StoredTree(rows: 10)
        let replica = Replica(of: tree)
        let kept = tree.head.encoded
        let large = try change(0..<3000, in: tree)
        #expect(replica.commit(large.pages + [large.head], budget: 8) == [.keep(head: kept)])
        for _ in 0..<300 where replica.keeper.isChecking {
            let swap = try change(0..<10, in: tree)
            replica.commit(swap.pages + swap.deletes + [swap.head], budget: 8)
        }
        #expect(replica.record == nil)
    }

    @Test func `a full store gives up spared pages, but not a head alone`() throws {
        let tree = try StoredTree(rows: 400)
        let replica = Replica(of: tree)
        let swap = try change(0..<100, in: tree)
        replica.commit([swap.head])
        replica.isFull = true
        #expect(replica.commit([]) == [])
        replica.isFull = false
        #expect(replica.commit([swap.deletes[0]]).count == 1)
        replica.isFull = true
        #expect(replica.commit([]) == [.keepNothing])
        #expect(replica.commit(Array(swap.deletes.dropFirst())) == [])
        #expect(replica.commit(swap.pages) == [.release])
    }

    @Test func `a member that hands a group over copies no page`() throws {
        let tree = try StoredTree(rows: 400)
        let replica = Replica(of: tree)
        #expect(tree.pages.keys.flatMap(replica.handOver) == [.keepNothing])
    }

    @Test func `the kept state outlasts the burial of a head, but not its delete`() throws {
        let tree = try StoredTree(rows: 400)
        let replica = Replica(of: tree)
        replica.commit([try change(0..<100, in: tree).head])
        #expect(replica.commit([.head(GroupKeys.lossMark)]) == [])
        #expect(replica.commit([.head(GroupHead.standIn(id: 1).encoded)]) == [])
        replica.keeper.note(head: nil)
        #expect(replica.commit([]) == [.release])
    }
}
