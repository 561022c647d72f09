import StateMachines
import Testing

@testable import Storage

@Suite("The memory of the index")
struct IndexMemoryTests {
    /// What a tree may have allocated beyond its share for each entry, whatever its size.
    private static let fixedByteCount = 700 << 10

    private func entry(_ token: UInt64) -> TokenTree.Entry {
        let slot = Slot(hash: 0, sequence: 1, segment: 3, offset: 64, byteCount: 80, oldest: 2, state: .lasting)
        return TokenTree.Entry(token, slot)
    }

    @Test(arguments: [false, true])
    func `stays within 42 bytes for each key through growth and deletes`(isRestarted: Bool) {
        var generator = SeededGenerator(seed: 4)
        var tokens = (0..<60_000).map { _ in generator.next() }
        // A start from a checkpoint inserts in order, and leaves no room for the keys that come later.
        let order = isRestarted ? tokens[..<40_000].sorted() + tokens[40_000...] : tokens
        var tree = TokenTree()
        var excess = 0
        for (index, token) in order.enumerated() {
            tree.insert(entry(token))
            if index % 100 == 0 { excess = max(excess, tree.byteCount - 42 * index) }
        }
        #expect(MemoryLayout<TokenTree.Entry>.stride == 36)
        #expect(excess < Self.fixedByteCount, "while it grows")
        while let token = tokens.popLast() {
            if tree.remove(token, sequence: 1) == nil { Issue.record("\(token) is lost") }
            if tokens.count % 100 == 0 { excess = max(excess, tree.byteCount - 42 * tokens.count) }
        }
        #expect(excess < Self.fixedByteCount, "while it shrinks")
        #expect(tree.leaves.branches.map(\.count) == [1])
    }

    @Test func `entries in order fill the leaves`() {
        var tree = TokenTree()
        for token in 0..<20_000 as Range<UInt64> { tree.insert(entry(token << 40)) }
        #expect(tree.leaves.branches.reduce(0) { $0 + $1.count } == 20_000 / TokenTree.leafCapacity + 1)
    }

    @Test(arguments: [false, true]) func `deleting a tenth of the keys frees memory`(isRestarted: Bool) {
        var generator = SeededGenerator(seed: 4)
        let tokens = (0..<200_000).map { _ in generator.next() }
        var tree = TokenTree()
        for token in isRestarted ? tokens.sorted() : tokens { tree.insert(entry(token)) }
        let before = tree.byteCount
        for token in tokens[..<20_000] { _ = tree.remove(token, sequence: 1) }
        #expect(tree.byteCount * 100 / before <= 94)
    }
}
