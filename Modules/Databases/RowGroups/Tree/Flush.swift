import Hashing
import PlantedBugs
import StateMachines

/// Names and encodes the pages that a batch has changed.
struct Flush {
    private(set) var pages: [(name: PageName, bytes: ByteBuffer)] = []
    private let head: UInt64
    private let version: UInt64
    private let firstNumber: UInt64
    private let cache: PageCache

    /// Begins the flush for a version of a head. Other runners may do the same, so `firstNumber` has to be random.
    init(head: UInt64, version: UInt64, firstNumber: UInt64, cache: PageCache) {
        self.head = head
        self.version = version
        self.firstNumber = PlantedBug.pageNamesRepeat.isPlanted ? 0 : firstNumber
        self.cache = cache
    }

    mutating func addPages(below parent: inout Page) {
        for index in parent.children.indices {
            guard var page = parent.children[index].changed else { continue }
            addPages(below: &page)
            var bytes: ByteBuffer = ByteBuffer(capacity: page.rows.bytes.readableBytes + 64 * page.children.count + 8)
            page.encode(into: &bytes)
            let name: PageName = PageName(head: head, version: version, number: firstNumber &+ UInt64(pages.count))
            let reference: PageReference = PageReference(
                name: name, checksum: Checksum.of(bytes, seed: 0), height: page.height)
            pages.append((name, bytes))
            parent.children[index].top = .stored(reference)
            // The changed page has slices of those that it replaces, and would keep them in memory.
            guard let compact = try? Page(decoding: &bytes) else { preconditionFailure("page \(name) is malformed") }
            cache.insert(compact, as: reference)
        }
    }
}
