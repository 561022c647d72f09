import RowGroups
import StateMachines

/// A long string, which is the only value of its ``Section``. A command reads and writes only the parts that it needs.
struct RowString {
    let section: Section

    func length() throws -> Int {
        let last = try section.overflow.count()
        return try last * Section.partBytes + part(last).readableBytes
    }

    /// Returns as much of a range as the string has.
    func bytes(in range: Range<Int>) throws -> ByteBuffer {
        var bytes = ByteBuffer()
        for number in Self.parts(of: range) {
            let start = number * Section.partBytes
            let part = try part(number)
            bytes.writeImmutableBuffer(part.first(range.upperBound - start).dropping(max(range.lowerBound - start, 0)))
            if part.readableBytes < Section.partBytes { break }
        }
        try section.access.hold(bytes.readableBytes)
        return bytes
    }

    /// Writes bytes at an offset, which must not lie beyond the end.
    func write(_ bytes: ByteBuffer, at offset: Int) throws {
        var rest = bytes
        for number in Self.parts(of: offset..<offset + bytes.readableBytes) {
            let start = max(offset - number * Section.partBytes, 0)
            let old = try part(number)
            var new = old.detached
            let count = new.setBuffer(rest.first(Section.partBytes - start), at: start)
            new.moveWriterIndex(to: max(new.writerIndex, start + count))
            rest = rest.dropping(count)
            if new != old { try section.access.rows.set(key(ofPart: number), to: new) }
        }
    }

    private static func parts(of range: Range<Int>) -> Range<Int> {
        range.isEmpty ? 0..<0 : range.lowerBound / Section.partBytes..<(range.upperBound - 1) / Section.partBytes + 1
    }

    private func part(_ number: Int) throws -> ByteBuffer {
        try section.access.spend(Section.nearRows)
        return try section.access.rows.value(for: key(ofPart: number)) ?? ByteBuffer()
    }

    private func key(ofPart number: Int) -> ByteBuffer {
        number == 0 ? section.prefix : section.key(ofPart: UInt16(clamping: number - 1), of: ByteBuffer())
    }
}
