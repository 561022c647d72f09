import StateMachines
import Testing

@testable import RowGroups

@Suite final class SweeperTests {
    static let failure = StoreResult.failed(.timeout, isCertain: true)

    var sweeper = Sweeper()
    var context = GroupContext(limits: .small, seed: 0)

    /// Lets some ticks pass, and returns the calls that follow. If there is a result, each gets it.
    @discardableResult
    func calls(after ticks: Int = 0, get result: StoreResult? = nil) -> [StoreCall] {
        for _ in 0..<ticks { sweeper.tick() }
        sweeper.advance(&context)
        let calls = context.takeCalls()
        if let result { for call in calls { sweeper.handle(result, of: call.number) } }
        return calls.map(\.call)
    }

    func collect(_ count: Int, as number: Int = 0) {
        sweeper.collect(
            Array(repeating: Garbage(page: reference(number), isWhole: false), count: count), between: nil, and: nil)
    }

    @Test func `a failed delete or listing leads to a full sweep, after a pause`() {
        collect(1)
        #expect(calls(get: Self.failure) == [.deletePage(reference(0).name)])
        for _ in 0..<2 {
            #expect(calls(after: 1) == [])
            #expect(calls(after: 1, get: Self.failure) == [.listPages(cursor: 0)])
        }
    }

    @Test func `a sweep deletes nothing while it marks, and nothing listed if it cannot read a page`() throws {
        let tree = try StoredTree(rows: 70)
        sweeper.requestFullSweep()
        calls(after: 2, get: .listed(Array(tree.pages.keys), next: nil))
        sweeper.mark(from: tree.head)
        collect(1, as: 99)
        #expect(calls(get: Self.failure).map(caseName) == ["readPage"])
        #expect(calls(after: 2) == [.listPages(cursor: 0), .deletePage(reference(99).name)])
    }

    @Test func `a long list is judged in rounds`() throws {
        let head = try StoredTree(rows: 10).head
        sweeper.requestFullSweep()
        calls(after: 2, get: .listed(Array(repeating: head.trees.tops[0].name, count: 1 << 17), next: 5))
        #expect(calls() == [])
        sweeper.mark(from: head)
        #expect(calls() == [] && calls(after: 2) == [.listPages(cursor: 5)])
    }

    @Test func `a long backlog goes sixteen pages at a time, and neither garbage nor a sweep adds to it`() {
        collect(1 << 17)
        collect(1, as: 1)
        #expect(calls(after: 2) == Array(repeating: .deletePage(reference(0).name), count: 16))
    }
}
