/// Writes JSON without white space, and without building a tree of values first.
@usableFromInline
package struct JSONWriter {
    /// The JSON so far. An array takes many small pieces faster than a `ByteBuffer`.
    @usableFromInline package var bytes: [UInt8] = []
    @usableFromInline let escaping: JSONEscaping
    @usableFromInline var needsComma: Bool = false

    package init(escaping: JSONEscaping, capacity: Int = 0) {
        self.escaping = escaping
        bytes.reserveCapacity(capacity)
    }

    /// Begins an array or an object.
    @inlinable package mutating func begin(_ bracket: Unicode.Scalar) {
        separate()
        put(bracket)
        needsComma = false
    }

    /// Ends an array or an object.
    @inlinable package mutating func end(_ bracket: Unicode.Scalar) {
        put(bracket)
        needsComma = true
    }

    /// Makes the string that was just written the name of the next value.
    @inlinable package mutating func endName() {
        put(":")
        needsComma = false
    }

    /// Writes a string, given as valid UTF-8.
    @inlinable package mutating func write(string text: some Sequence<UInt8>) {
        writeString { [escaping] bytes in escaping.escape(text) { bytes.append($0) } }
    }

    /// Writes a string whose content `append` adds, and which needs no escapes.
    @inlinable package mutating func writeString(_ append: (inout [UInt8]) -> Void) {
        separate()
        put("\"")
        append(&bytes)
        put("\"")
    }

    /// Writes a value that is JSON already, such as a number.
    @inlinable package mutating func write(json: String) {
        separate()
        bytes += json.utf8
    }

    @inlinable mutating func separate() {
        if needsComma { put(",") }
        needsComma = true
    }

    @inlinable mutating func put(_ mark: Unicode.Scalar) {
        bytes.append(UInt8(ascii: mark))
    }
}
