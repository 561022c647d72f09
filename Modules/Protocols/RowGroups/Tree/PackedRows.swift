import StateMachines

import func Glibc.memcmp

/// Rows and removals in the order of their keys, as they lie in a page. They are searched and merged in this form.
///
///     entry   length of the key 2 · length of the value 4 · key · value
///
/// A removal has no value. Its second number has the top bit set, and is the size of the value that it hides.
/// A row that hides an older one has the next bit set. So rows can be counted without looking further down.
struct PackedRows: Equatable, Sendable {
    private static let headerBytes: Int = 6
    private static let removalBit: UInt32 = 1 << 31
    private static let hidingBit: UInt32 = 1 << 30

    private(set) var bytes: ByteBuffer = ByteBuffer()
    /// The offset of each entry.
    private var starts: [Int32] = []

    init() {}

    init(key: ByteBuffer, value: ByteBuffer, isHiding: Bool = false) {
        self.init(key: key, field: UInt32(value.readableBytes) | (isHiding ? Self.hidingBit : 0), value: value)
    }

    init(removing key: ByteBuffer, hiding byteCount: Int) {
        self.init(key: key, field: UInt32(byteCount) | Self.removalBit, value: ByteBuffer())
    }

    private init(key: ByteBuffer, field: UInt32, value: ByteBuffer) {
        bytes = ByteBuffer(capacity: Self.headerBytes + key.readableBytes + value.readableBytes)
        bytes.writeMultipleIntegers(UInt16(key.readableBytes), field)
        bytes.writeImmutableBuffer(key)
        bytes.writeImmutableBuffer(value)
        starts = [0]
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        bytes = try buffer.decodePrefixed(limit: GroupLimits.messageBytes, "rows").slice()
        let found: [Int32]? = bytes.withUnsafeReadableBytes { raw in
            var (starts, offset): ([Int32], Int) = ([], 0)
            while offset + Self.headerBytes <= raw.count {
                let field: UInt32 = Self.field(at: offset, in: raw)
                let end: Int =
                    Self.keyRange(at: offset, in: raw).upperBound
                    + (field < Self.removalBit ? Int(field % Self.hidingBit) : 0)
                guard end <= raw.count else { return nil }
                if let last = starts.last, order(Self.key(at: Int(last), in: raw), Self.key(at: offset, in: raw)) >= 0 {
                    return nil
                }
                starts.append(Int32(offset))
                offset = end
            }
            return offset == raw.count ? starts : nil
        }
        guard let found else { throw .invalid("rows") }
        starts = found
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

    /// Returns the index of the first entry that does not precede a key, and whether it has that key.
    func search(_ key: ByteBuffer) -> (index: Int, isFound: Bool) {
        bytes.withUnsafeReadableBytes { raw in
            key.withUnsafeReadableBytes { wanted in
                var (low, high): (Int, Int) = (0, starts.count)
                while low < high {
                    let middle: Int = (low + high) / 2
                    let sign: Int = order(Self.key(at: Int(starts[middle]), in: raw), wanted)
                    if sign == 0 { return (middle, true) }
                    if sign < 0 { low = middle + 1 } else { high = middle }
                }
                return (low, false)
            }
        }
    }

    func indices(in range: KeyRange) -> Range<Int> {
        let first: Int = search(range.start).index
        return first..<max(first, range.end.map { search($0).index } ?? starts.count)
    }

    func byteCount(of range: Range<Int>) -> Int { offset(range.upperBound) - offset(range.lowerBound) }

    /// Returns the size of some entries and of the rows that they hide, so that space is freed in proportion.
    func weight(of range: Range<Int>) -> Int { byteCount(of: range) + hiddenBytes(of: range) }

    /// Returns the size of the rows that the removals among some entries hide.
    func hiddenBytes(of range: Range<Int>) -> Int {
        bytes.withUnsafeReadableBytes { raw in
            range.reduce(0) { sum, index in
                let field: UInt32 = Self.field(at: Int(starts[index]), in: raw)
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
                let field: UInt32 = Self.field(at: Int(starts[index]), in: raw)
                return sum + (field < Self.hidingBit ? 1 : field < Self.removalBit ? 0 : -1)
            }
        }
    }

    subscript(range: Range<Int>) -> PackedRows {
        var part: PackedRows = PackedRows()
        part.append(range, of: self)
        return part
    }

    mutating func remove(_ range: Range<Int>) {
        if !range.isEmpty { replace(range, by: PackedRows()) }
    }

    /// Replaces some entries by others, which have to fit into the order.
    mutating func replace(_ range: Range<Int>, by other: PackedRows) {
        var all: PackedRows = PackedRows()
        all.bytes = ByteBuffer(capacity: bytes.readableBytes - byteCount(of: range) + other.bytes.readableBytes)
        all.starts.reserveCapacity(starts.count + other.starts.count)
        all.append(0..<range.lowerBound, of: self)
        all.append(other.indices, of: other)
        all.append(range.upperBound..<starts.count, of: self)
        self = all
    }

    /// Applies the entries of the page above. A removal ends where it meets the oldest row with its key.
    mutating func merge(_ newer: PackedRows) {
        var merged: PackedRows = PackedRows()
        merged.bytes = ByteBuffer(capacity: bytes.readableBytes + newer.bytes.readableBytes)
        merged.starts.reserveCapacity(starts.count + newer.starts.count)
        var next: Int = 0
        for index in newer.indices {
            let place: (index: Int, isFound: Bool) = search(newer.key(at: index))
            merged.append(next..<place.index, of: self)
            next = place.index + (place.isFound ? 1 : 0)
            guard place.isFound else {
                merged.append(index..<index + 1, of: newer)
                continue
            }
            // The entry now hides what the one that it replaces has hidden.
            let (value, hides): (ByteBuffer?, Bool) = (newer.value(at: index), isHiding(at: place.index))
            guard value != nil || hides else { continue }
            let start: Int = merged.bytes.writerIndex
            merged.append(index..<index + 1, of: newer)
            if let value {
                merged.bytes.setInteger(UInt32(value.readableBytes) | (hides ? Self.hidingBit : 0), at: start + 2)
            }
        }
        merged.append(next..<starts.count, of: self)
        self = merged
    }

    /// Adds entries whose keys follow all of these.
    mutating func append(_ range: Range<Int>, of other: PackedRows) {
        guard !range.isEmpty else { return }
        let shift: Int32 = Int32(bytes.readableBytes) - other.starts[range.lowerBound]
        starts += other.starts[range]
        starts.withUnsafeMutableBufferPointer { for index in $0.count - range.count..<$0.count { $0[index] &+= shift } }
        bytes.writeImmutableBuffer(other.slice(other.offset(range.lowerBound)..<other.offset(range.upperBound)))
    }

    private func offset(_ index: Int) -> Int { index < starts.count ? Int(starts[index]) : bytes.readableBytes }

    private func slice(_ range: Range<Int>) -> ByteBuffer {
        guard let slice = bytes.getSlice(at: range.lowerBound, length: range.count) else {
            preconditionFailure("an entry at \(range) lies outside of \(bytes.readableBytes) bytes")
        }
        return slice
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
private func order(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int {
    guard let first = left.baseAddress, let second = right.baseAddress else { return left.count - right.count }
    let sign: Int32 = memcmp(first, second, min(left.count, right.count))
    return sign == 0 ? left.count - right.count : Int(sign)
}
