import func Glibc.memchr

/// Reads JSON (RFC 8259) token by token, so that its caller can stop at a limit, and decode only what it needs.
/// `JSONDecoder` parses a whole document before it returns any of it.
///
/// It must not outlive its bytes.
@usableFromInline
package struct JSONScanner {
    /// The bytes are not JSON from this offset on.
    @usableFromInline
    package struct Malformed: Error, Equatable {
        @usableFromInline package let offset: Int

        @inlinable package init(offset: Int) {
            self.offset = offset
        }
    }

    @usableFromInline package let bytes: UnsafeRawBufferPointer
    /// The place of the next byte.
    @usableFromInline package var offset: Int

    @inlinable package init(_ bytes: UnsafeRawBufferPointer, from offset: Int = 0) {
        self.bytes = bytes
        self.offset = offset
    }

    /// Skips white space, and returns the next byte, if there is one.
    @inlinable package mutating func peek() -> UInt8? {
        while offset < bytes.count {
            let byte: UInt8 = bytes[offset]
            guard byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 else { return byte }
            offset += 1
        }
        return nil
    }

    /// Reads a punctuation mark if it is next, and returns whether it was.
    @inlinable package mutating func skip(_ mark: Unicode.Scalar) -> Bool {
        guard peek() == UInt8(ascii: mark) else { return false }
        offset += 1
        return true
    }

    /// Reads a punctuation mark.
    @inlinable package mutating func expect(_ mark: Unicode.Scalar) throws(Malformed) {
        guard skip(mark) else { throw Malformed(offset: offset) }
    }

    /// Checks that nothing but white space is left.
    package mutating func expectEnd() throws(Malformed) {
        guard peek() == nil else { throw Malformed(offset: offset) }
    }

    /// Reads at most `limit` bytes that may belong to a number or a literal, and returns their place.
    @inlinable package mutating func word(limit: Int = .max, of isInWord: (Unicode.Scalar) -> Bool) -> Range<Int> {
        let start: Int = offset
        while offset < bytes.count, offset - start < limit, isInWord(Unicode.Scalar(bytes[offset])) { offset += 1 }
        return start..<offset
    }

    /// Reads a string whose opening quote has been read, and returns the place of its content, which is not checked.
    /// Returns `nil` if the string does not end.
    @inlinable package mutating func restOfString() -> (range: Range<Int>, hasEscapes: Bool)? {
        // Most strings are so short that a call of memchr would take longer.
        let limit: Int = min(offset + 16, bytes.count)
        var end: Int = offset
        while end < limit, bytes[end] != UInt8(ascii: "\\") {
            if bytes[end] == UInt8(ascii: "\"") { return (exchange(&offset, with: end + 1)..<end, false) }
            end += 1
        }
        return searchRestOfString()
    }

    @usableFromInline mutating func searchRestOfString() -> (range: Range<Int>, hasEscapes: Bool)? {
        let start: Int = offset
        var end: Int = start - 1
        repeat {
            guard let quote = find("\"", in: end + 1..<bytes.count) else { return nil }
            end = quote
        } while isEscaped(end)
        offset = end + 1
        return (start..<end, find("\\", in: start..<end) != nil)
    }

    /// Returns whether an odd number of backslashes precedes a byte in a string.
    private func isEscaped(_ place: Int) -> Bool {
        var first: Int = place
        while bytes[first - 1] == UInt8(ascii: "\\") { first -= 1 }
        return !(place - first).isMultiple(of: 2)
    }

    private func find(_ mark: Unicode.Scalar, in range: Range<Int>) -> Int? {
        guard let base = bytes.baseAddress, let found = memchr(base + range.lowerBound, Int32(mark.value), range.count)
        else { return nil }
        return UnsafeRawPointer(found) - base
    }
}
