import StateMachines
import Testing

@testable import RowGroups

@Suite struct SharedCacheTests {
    private let cache: PageCache = PageCache(byteLimit: 1 << 20)

    private func name(_ number: Int) -> PageReference {
        PageReference(name: PageName(head: 1, version: 1, number: UInt64(number)), checksum: 0, height: 0)
    }

    private func insert(_ numbers: some Sequence<Int>, byteCount: Int) {
        let page = Page(rows: PackedRows(key: bytes("k"), value: ByteBuffer(repeating: 0, count: byteCount)))
        for number in numbers { cache.insert(page, as: name(number)) }
    }

    @Test(arguments: [(1, 200_000), (100, 2000)])
    func `the pages of one stripe can use the room of the others`(count: Int, byteCount: Int) {
        let numbers = (0..<count).map { $0 << 10 }
        insert(numbers, byteCount: byteCount)
        #expect(numbers.allSatisfy { cache.page(name($0)) != nil })
    }

    @Test func `threads that insert at the same time neither overfill the cache nor empty it`() async {
        await withTaskGroup(of: Void.self) { tasks in
            for first in 0..<4 { tasks.addTask { insert(stride(from: first, to: 8000, by: 4), byteCount: 4000) } }
        }
        let kept = (0..<8000).count { number in
            defer { cache.remove(name(number)) }
            return cache.page(name(number)) != nil
        }
        #expect((50...400).contains(kept))
    }
}
