import StateMachines

import func Glibc.memcmp

/// Rows and removals in the order of their keys, as they lie in a page. They are searched and merged in this form.
///
///     entry   length of the key 2 · length of the value 4 · key · value
///
/// A removal has no value. Its second number has the top bit set, and is the size of the value that it hides.
/// A row that hides an older one has the next bit set. So rows can be counted without looking further down.
struct PackedRows: Equatable, Sendable {
    /// Where an entry begins.
    private struct Start: Equatable {
        var offset: Int32
        /// The first bytes of its key, with which a search passes most entries without loading them.
        let lead: UInt32
    }

    private static let headerBytes: Int = 6
    private static let removalBit: UInt32 = 1 << 31
    private static let hidingBit: UInt32 = 1 << 30

    private(set) var bytes: ByteBuffer
    private var starts: [Start] = []

    init() { bytes = ByteBuffer() }

    init(key: ByteBuffer, value: ByteBuffer, isHiding: Bool = false) {
        self.init(byteCount: Self.headerBytes + key.readableBytes + value.readableBytes, count: 1)
        beginEntry(key: key, field: UInt32(value.readableBytes) | (isHiding ? Self.hidingBit : 0))
        bytes.writeImmutableBuffer(value)
    }

    init(removing key: ByteBuffer, hiding byteCount: Int) {
        self.init(byteCount: Self.headerBytes + key.readableBytes, count: 1)
        beginEntry(key: key, field: UInt32(byteCount) | Self.removalBit)
    }

    /// Creates the removals of some rows, which have to be in order.
    init(removing rows: [GroupRows.Row]) {
        self.init(byteCount: rows.reduce(0) { $0 + Self.headerBytes + $1.key.readableBytes }, count: rows.count)
        for row in rows { beginEntry(key: row.key, field: UInt32(row.value.readableBytes) | Self.removalBit) }
    }

    /// Reserves room for some entries.
    private init(byteCount: Int, count: Int) {
        bytes = ByteBuffer(capacity: byteCount)
        starts.reserveCapacity(count)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        bytes = try buffer.decodePrefixed(limit: GroupLimits.messageBytes, "rows").slice()
        let found: [Start]? = bytes.withUnsafeReadableBytes { raw in
            var (starts, offset): ([Start], Int) = ([], 0)
            while offset + Self.headerBytes <= raw.count {
                let field: UInt32 = Self.field(at: offset, in: raw)
                let end: Int =
                    Self.keyRange(at: offset, in: raw).upperBound
                    + (field < Self.removalBit ? Int(field % Self.hidingBit) : 0)
                guard end <= raw.count else { return nil }
                if let last = starts.last,
                    order(Self.key(at: Int(last.offset), in: raw), Self.key(at: offset, in: raw)) >= 0
                {
                    return nil
                }
                starts.append(Start(offset: Int32(offset), lead: Self.lead(of: Self.key(at: offset, in: raw))))
                offset = end
            }
            return offset == raw.count ? starts : nil
        }
        guard let found else { throw .invalid("rows") }
        // The copy has no spare capacity, which would take room in the cache.
        starts = found.withUnsafeBufferPointer { Array($0) }
    }

    var indices: Range<Int> { starts.indices }
    var isEmpty: Bool { starts.isEmpty }

    func key(at index: Int) -> ByteBuffer {
        slice(bytes.withUnsafeReadableBytes { Self.keyRange(at: offset(index), in: $0) })
    }

    /// Returns the value of an entry, or `nil` if it is a removal.
    func value(at index: Int) -> ByteBuffer? {
        let field: UInt32 = bytes.withUnsafeReadableBytes { Self.field(at: offset(index), in: $0) }
        return field < Self.removalBit
            ? slice(offset(index + 1) - Int(field % Self.hidingBit)..<offset(index + 1)) : nil
    }

    func entry(at index: Int) -> (key: ByteBuffer, value: ByteBuffer?) { (key(at: index), value(at: index)) }

    /// Returns the ``order(_:_:)`` of the keys of two entries.
    func compare(at index: Int, with other: PackedRows, at otherIndex: Int) -> Int {
        bytes.withUnsafeReadableBytes { raw in
            other.bytes.withUnsafeReadableBytes {
                order(Self.key(at: offset(index), in: raw), Self.key(at: other.offset(otherIndex), in: $0))
            }
        }
    }

    /// Returns the index of the first entry that does not precede a key, and whether it has that key.
    func search(_ key: ByteBuffer) -> (index: Int, isFound: Bool) {
        key.withUnsafeReadableBytes { search($0, from: 0, reach: starts.count) }
    }

    func indices(in range: KeyRange) -> Range<Int> {
        let first: Int = search(range.start).index
        return first..<(range.end?.withUnsafeReadableBytes { search($0, from: first, reach: 0).index } ?? starts.count)
    }

    /// Searches from an index on. It looks at most `reach` entries ahead, and then further, so a near key is cheap.
    private func search(_ wanted: UnsafeRawBufferPointer, from first: Int, reach: Int) -> (index: Int, isFound: Bool) {
        bytes.withUnsafeReadableBytes { raw in
            let lead = Self.lead(of: wanted)
            var low = first
            var high = starts.count
            while low < high {
                let middle = low + min((high - low) / 2, reach + low - first)
                let start = starts[middle]
                let sign =
                    start.lead == lead
                    ? order(Self.key(at: Int(start.offset), in: raw), wanted) : Int(start.lead) - Int(lead)
                if sign == 0 { return (middle, true) }
                if sign < 0 { low = middle + 1 } else { high = middle }
            }
            return (low, false)
        }
    }

    func byteCount(of range: Range<Int>) -> Int { offset(range.upperBound) - offset(range.lowerBound) }

    /// Returns the size of some entries and of the rows that they hide, so that space is freed in proportion.
    func weight(of range: Range<Int>) -> Int { byteCount(of: range) + hiddenBytes(of: range) }

    /// Returns the size of the rows that the removals among some entries hide.
    func hiddenBytes(of range: Range<Int>) -> Int {
        bytes.withUnsafeReadableBytes { raw in
            range.reduce(0) { sum, index in
                let field: UInt32 = Self.field(at: Int(starts[index].offset), in: raw)
                return field < Self.removalBit
                    ? sum : sum + byteCount(of: index..<index + 1) + Int(field - Self.removalBit)
            }
        }
    }

    /// Returns whether an entry hides a row further down.
    func isHiding(at index: Int) -> Bool {
        bytes.withUnsafeReadableBytes { Self.field(at: offset(index), in: $0) } >= Self.hidingBit
    }

    /// Returns by how much some entries change the number of rows further down.
    func rowCount(of range: Range<Int>) -> Int {
        bytes.withUnsafeReadableBytes { raw in
            range.reduce(0) { sum, index in
                let field: UInt32 = Self.field(at: Int(starts[index].offset), in: raw)
                return sum + (field < Self.hidingBit ? 1 : field < Self.removalBit ? 0 : -1)
            }
        }
    }

    subscript(range: Range<Int>) -> PackedRows {
        var part: PackedRows = PackedRows()
        part.append(range, of: self)
        return part
    }

    /// Removes some entries, and frees their memory.
    mutating func remove(_ range: Range<Int>) {
        guard !range.isEmpty else { return }
        var rest = PackedRows(byteCount: bytes.readableBytes - byteCount(of: range), count: starts.count - range.count)
        rest.append(0..<range.lowerBound, of: self)
        rest.append(range.upperBound..<starts.count, of: self)
        self = rest
    }

    /// Replaces some entries by others, which have to fit into the order. It works in place unless a slice is alive.
    mutating func replace(_ range: Range<Int>, by other: PackedRows) {
        let start = offset(range.lowerBound)
        let tail = offset(range.upperBound)..<bytes.readableBytes
        let growth = other.bytes.readableBytes - byteCount(of: range)
        if growth > 0 { bytes.writeRepeatingByte(0, count: growth) }
        bytes.withUnsafeMutableReadableBytes { raw in
            UnsafeMutableRawBufferPointer(rebasing: raw[(tail.lowerBound + growth)...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: raw[tail]))
        }
        bytes.setBuffer(other.bytes, at: start)
        bytes.moveWriterIndex(to: tail.upperBound + growth)
        starts.replaceSubrange(range, with: other.starts)
        let end = range.lowerBound + other.starts.count
        shift(range.lowerBound..<end, by: start)
        shift(end..<starts.count, by: growth)
    }

    /// Applies the entries of the page above. A removal ends where it meets the oldest row with its key.
    mutating func merge(_ newer: PackedRows) {
        var merged = PackedRows(
            byteCount: bytes.readableBytes + newer.bytes.readableBytes, count: starts.count + newer.starts.count)
        // Neighbours are copied together. These are the first entries of both sides that still wait for that.
        var next = 0
        var nextNewer = 0
        newer.bytes.withUnsafeReadableBytes { raw in
            for index in newer.indices {
                let place = search(Self.key(at: newer.offset(index), in: raw), from: next, reach: 0)
                guard place.isFound || place.index > next else { continue }
                merged.append(nextNewer..<index, of: newer)
                merged.append(next..<place.index, of: self)
                next = place.index + (place.isFound ? 1 : 0)
                nextNewer = index + (place.isFound ? 1 : 0)
                guard place.isFound else { continue }
                // The entry now hides what the one that it replaces has hidden.
                let field = Self.field(at: newer.offset(index), in: raw)
                let hides = isHiding(at: place.index)
                let start = merged.bytes.writerIndex
                if field < Self.removalBit || hides { merged.append(index..<index + 1, of: newer) }
                if field < Self.removalBit {
                    merged.bytes.setInteger(field % Self.hidingBit | (hides ? Self.hidingBit : 0), at: start + 2)
                }
            }
        }
        merged.append(nextNewer..<newer.starts.count, of: newer)
        merged.append(next..<starts.count, of: self)
        self = merged
    }

    /// Adds entries whose keys follow all of these.
    mutating func append(_ range: Range<Int>, of other: PackedRows) {
        guard !range.isEmpty else { return }
        let source = other.offset(range.lowerBound)..<other.offset(range.upperBound)
        other.starts.withUnsafeBufferPointer { starts += UnsafeBufferPointer(rebasing: $0[range]) }
        shift(starts.count - range.count..<starts.count, by: bytes.readableBytes - source.lowerBound)
        other.bytes.withUnsafeReadableBytes { _ = bytes.writeBytes(UnsafeRawBufferPointer(rebasing: $0[source])) }
    }

    private mutating func beginEntry(key: ByteBuffer, field: UInt32) {
        starts.append(Start(offset: Int32(bytes.readableBytes), lead: key.withUnsafeReadableBytes(Self.lead)))
        bytes.writeMultipleIntegers(UInt16(key.readableBytes), field)
        bytes.writeImmutableBuffer(key)
    }

    private mutating func shift(_ range: Range<Int>, by byteCount: Int) {
        let distance = Int32(byteCount)
        starts.withUnsafeMutableBufferPointer { for index in range { $0[index].offset &+= distance } }
    }

    private func offset(_ index: Int) -> Int { index < starts.count ? Int(starts[index].offset) : bytes.readableBytes }

    private func slice(_ range: Range<Int>) -> ByteBuffer {
        guard let slice = bytes.getSlice(at: range.lowerBound, length: range.count) else {
            preconditionFailure("an entry at \(range) lies outside of \(bytes.readableBytes) bytes")
        }
        return slice
    }

    private static func lead(of key: UnsafeRawBufferPointer) -> UInt32 {
        key.count >= 4
            ? key.loadUnaligned(as: UInt32.self).bigEndian
            : key.reduce(0) { $0 << 8 | UInt32($1) } << (32 - 8 * key.count)
    }

    private static func field(at offset: Int, in raw: UnsafeRawBufferPointer) -> UInt32 {
        raw.loadUnaligned(fromByteOffset: offset + 2, as: UInt32.self).bigEndian
    }

    private static func keyRange(at offset: Int, in raw: UnsafeRawBufferPointer) -> Range<Int> {
        let length: Int = Int(raw.loadUnaligned(fromByteOffset: offset, as: UInt16.self).bigEndian)
        return offset + headerBytes..<offset + headerBytes + length
    }

    private static func key(at offset: Int, in raw: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: raw[keyRange(at: offset, in: raw)])
    }
}

/// Returns a negative number if the left bytes come first, 0 if both are equal, and otherwise a positive one.
@inline(__always)
func order(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int {
    guard let first = left.baseAddress, let second = right.baseAddress else { return left.count - right.count }
    if left.count >= 8, right.count >= 8 {
        let leftWord = first.loadUnaligned(as: UInt64.self).bigEndian
        let rightWord = second.loadUnaligned(as: UInt64.self).bigEndian
        if leftWord != rightWord { return leftWord < rightWord ? -1 : 1 }
    }
    let sign: Int32 = memcmp(first, second, min(left.count, right.count))
    return sign == 0 ? left.count - right.count : Int(sign)
}
