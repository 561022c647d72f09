import StateMachines
import Testing

@testable import RowGroups

func bytes(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }
func key(_ number: Int) -> ByteBuffer { ByteBuffer(integer: UInt32(number)) }
func keys(_ numbers: Range<Int>) -> KeyRange { KeyRange(start: key(numbers.lowerBound), end: key(numbers.upperBound)) }

func reference(_ number: Int) -> PageReference {
    PageReference(name: PageName(head: 1, version: 1, number: UInt64(number)), checksum: 0, height: 0)
}

extension GroupLimits {
    static var small: GroupLimits {
        var limits = GroupLimits()
        (limits.headBytes, limits.pageBytes, limits.fanout, limits.gapRows) = (128, 512, 4, 8)
        (limits.cacheBytes, limits.leaseTicks, limits.sweepTicks) = (0, 20, 2)
        return limits
    }
}

/// A tree whose pages are encoded after each program, and whose garbage is deleted at once.
final class StoredTree {
    var limits = GroupLimits.small
    var pages: [PageName: ByteBuffer] = [:]
    var pagesRead = 0
    var bytesWritten = 0
    private(set) var head = GroupHead(id: 1)
    private let cache = PageCache(byteLimit: 0)

    var reader: PageReader {
        PageReader(cache: cache) { [self] in
            pagesRead += 1
            return pages[$0]
        }
    }

    var storedBytes: Int { pages.values.reduce(0) { $0 + $1.readableBytes } }

    init(rows count: Int = 0) throws {
        try run { for number in 0..<count { try $0.set(key(number), to: bytes("0123456789")) } }
        (pagesRead, bytesWritten) = (0, 0)
    }

    func run(_ program: (GroupRows) throws -> Void) throws {
        let rows = GroupRows(head.trees, version: head.version, reader: reader, limits: limits)
        try program(rows)
        (head.trees, head.version) = (rows.trees, head.version + 1)
        var flush = Flush(head: 1, version: head.version, firstNumber: 0, cache: cache)
        flush.addPages(below: &head.trees.root)
        for page in flush.pages {
            pages[page.name] = page.bytes
            bytesWritten += page.bytes.readableBytes
        }
        for garbage in rows.editor.garbage { try delete(garbage.page, isWhole: garbage.isWhole) }
        head = try GroupHead(decoding: head.encoded)
    }

    private func delete(_ reference: PageReference, isWhole: Bool) throws {
        let stored = try #require(pages[reference.name])
        pages[reference.name] = nil
        guard isWhole else { return }
        for child in try #require(Page(stored, of: reference)).children.compactMap(\.reference) {
            try delete(child, isWhole: true)
        }
    }
}
