import Hashing
import StateMachines

/// The name of a page within its group. No name is used twice.
package struct PageName: Hashable, Sendable, CustomStringConvertible {
    /// The ID of the head for which the page was written.
    let head: UInt64
    /// The version of that head which was to name the page first.
    let version: UInt64
    /// A random number of the flush, plus the page's place in it.
    let number: UInt64

    package var description: String { "\(String(head, radix: 16))/\(version)/\(String(number, radix: 16))" }
}

extension PageName {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        head = try buffer.decodeInteger(as: UInt64.self, "head")
        version = try buffer.decodeVarint("version")
        number = try buffer.decodeInteger(as: UInt64.self, "page")
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(head)
        buffer.writeVarint(version)
        buffer.writeInteger(number)
    }
}

/// What a parent knows of a stored page.
struct PageReference: Hashable, Sendable {
    /// Stands for the rows of a lost head. No page has the version 0, so earlier releases find it lost too.
    static let lost: Self = Self(name: PageName(head: 0, version: 0, number: 0), checksum: 0, height: 0)

    let name: PageName
    let checksum: UInt64
    let height: Int

    func hash(into hasher: inout Hasher) { hasher.combine(name.number ^ checksum) }
}

/// A page that no longer changes. Readers borrow it, because a copy costs about as much as a search in it.
final class SharedPage: Equatable, Sendable {
    let page: Page

    init(_ page: Page) {
        self.page = page
    }

    static func == (left: SharedPage, right: SharedPage) -> Bool { left.page == right.page }
}

/// A page and all pages below it.
struct Subtree: Equatable, Sendable {
    enum Top: Equatable, Sendable {
        case stored(PageReference)
        /// A page that the current batch has made, and that has no name yet.
        case changed(SharedPage)
    }

    /// The least key that belongs here. That of a page's first child is empty.
    var start: ByteBuffer
    var top: Top
    /// The size of the entries in all of its pages.
    let byteCount: Int
    /// The number of its rows, before the changes of the pages above.
    let rowCount: Int

    init(_ page: Page, start: ByteBuffer = ByteBuffer()) {
        self.start = start
        top = .changed(SharedPage(page))
        byteCount = page.byteCount
        rowCount = page.children.reduce(page.rows.rowCount(of: page.rows.indices)) { $0 + $1.rowCount }
    }

    var changed: Page? {
        if case .changed(let shared) = top { shared.page } else { nil }
    }

    var reference: PageReference? {
        if case .stored(let reference) = top { reference } else { nil }
    }

    fileprivate init(decoding buffer: inout ByteBuffer, height: Int) throws(DecodingFailure) {
        start = try buffer.decodePrefixed(limit: GroupLimits.keyBytes, "start")
        let name: PageName = try PageName(decoding: &buffer)
        top = .stored(
            PageReference(name: name, checksum: try buffer.decodeInteger(as: UInt64.self, "checksum"), height: height))
        byteCount = try buffer.decodeCount(limit: 1 << 48, "size")
        rowCount = try buffer.decodeCount(limit: 1 << 48, "rows")
    }
}

/// A node of a Bε-tree (Brodal and Fagerberg, SODA 2003). A leaf has rows. Any other has children, and changes that are
/// newer than anything below it. The root is a part of the head, and has at most one child.
struct Page: Equatable, Sendable {
    private static let format: UInt8 = 1

    /// The distance from the leaves.
    var height: Int = 0
    var rows: PackedRows = PackedRows()
    var children: [Subtree] = []

    var isEmpty: Bool { rows.isEmpty && children.isEmpty }
    var byteCount: Int { children.reduce(rows.bytes.readableBytes) { $0 + $1.byteCount } }

    /// Returns the keys that belong to a child, as far as this page tells.
    func range(ofChild index: Int) -> KeyRange {
        KeyRange(start: children[index].start, end: index + 1 < children.count ? children[index + 1].start : nil)
    }

    /// Replaces some children by subtrees with the same keys.
    mutating func replace(_ range: ClosedRange<Int>, with subtrees: [Subtree]) {
        let start: ByteBuffer = children[range.lowerBound].start
        children.replaceSubrange(range, with: subtrees)
        if !subtrees.isEmpty { children[range.lowerBound].start = start }
        if !children.isEmpty { children[0].start = ByteBuffer() }
    }
}

// A search takes only the children, so that it does not copy their page.
extension [Subtree] {
    /// Returns the child to which a key belongs.
    func child(for key: ByteBuffer) -> Int? { isEmpty ? nil : starts(before: key, orAt: true) - 1 }

    /// Returns the children that have keys of a range, which must not be empty.
    func overlapping(_ range: KeyRange) -> Range<Int> {
        guard let lower = child(for: range.start) else { return 0..<0 }
        return lower..<(range.end.map { starts(before: $0, orAt: false) } ?? count)
    }

    /// Returns how many children start before a key. The first always counts.
    private func starts(before key: ByteBuffer, orAt includesKey: Bool) -> Int {
        key.withUnsafeReadableBytes { wanted in
            var low = 1
            var high = count
            while low < high {
                let middle = (low + high) / 2
                let sign = self[middle].start.withUnsafeReadableBytes { order($0, wanted) }
                if sign < 0 || sign == 0 && includesKey { low = middle + 1 } else { high = middle }
            }
            return low
        }
    }
}

extension Page {
    /// Reads a stored page; `nil` if the bytes are not those that its parent names.
    init?(_ bytes: ByteBuffer, of reference: PageReference) {
        var rest: ByteBuffer = bytes
        guard Checksum.of(bytes, seed: 0) == reference.checksum, let page = try? Page(decoding: &rest),
            page.height == reference.height
        else { return nil }
        self = page
    }

    init(decoding buffer: inout ByteBuffer, skipsRows: Bool = false) throws(DecodingFailure) {
        guard try buffer.decodeInteger(as: UInt8.self, "format") == Self.format else { throw .invalid("format") }
        height = try buffer.decodeCount(limit: 64, "height")
        if skipsRows {
            _ = try buffer.decodePrefixed(limit: .max, "rows")
        } else {
            rows = try PackedRows(decoding: &buffer)
        }
        for _ in 0..<(try buffer.decodeCount(limit: 256, "children")) {
            let child: Subtree = try Subtree(decoding: &buffer, height: height - 1)
            guard children.last?.start.precedes(child.start) ?? (child.start.readableBytes == 0) else {
                throw .invalid("start")
            }
            children.append(child)
        }
        guard children.isEmpty == (height == 0) else { throw .invalid("height") }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(Self.format)
        buffer.writeVarint(UInt64(height))
        buffer.writePrefixed(rows.bytes)
        buffer.writeVarint(UInt64(children.count))
        for child in children {
            guard let reference = child.reference else {
                preconditionFailure("a child at height \(height) has no name")
            }
            buffer.writePrefixed(child.start)
            reference.name.encode(into: &buffer)
            buffer.writeInteger(reference.checksum)
            buffer.writeVarint(UInt64(child.byteCount))
            buffer.writeVarint(UInt64(max(child.rowCount, 0)))
        }
    }
}
