/// The keys from one on and before another, in the order of their bytes.
package struct KeyRange: Hashable, Sendable {
    /// The first key. It is empty if the range has no lower bound.
    package var start: ByteBuffer
    /// The first key after the range, or `nil` if it has no upper bound.
    package var end: ByteBuffer?

    package init(start: ByteBuffer, end: ByteBuffer?) {
        self.start = start
        self.end = end
    }

    /// Creates the range of the keys that begin with some bytes.
    package init(prefix: ByteBuffer) {
        var bound: [UInt8] = Array(prefix.readableBytesView)
        while bound.last == .max { bound.removeLast() }
        if !bound.isEmpty { bound[bound.count - 1] += 1 }
        self.init(start: prefix, end: bound.isEmpty ? nil : ByteBuffer(bytes: bound))
    }

    package func contains(_ key: ByteBuffer) -> Bool {
        !key.precedes(start) && end.map(key.precedes) ?? true
    }

    /// Returns the part of the range from a key on.
    package func from(_ key: ByteBuffer) -> KeyRange {
        KeyRange(start: start.precedes(key) ? key : start, end: end)
    }

    /// Returns the part of the range before a key.
    package func before(_ key: ByteBuffer) -> KeyRange {
        KeyRange(start: start, end: end.map(key.precedes) ?? true ? key : end)
    }

    /// Returns the part of the range that a reader in one direction has left after a key.
    package func after(_ key: ByteBuffer, isReversed: Bool) -> KeyRange {
        isReversed ? before(key) : from(ByteBuffer(bytes: Array(key.readableBytesView) + [0]))
    }
}

extension ByteBuffer {
    /// Returns whether these bytes come before others in lexicographic order.
    package func precedes(_ other: ByteBuffer) -> Bool {
        withUnsafeReadableBytes { left in other.withUnsafeReadableBytes { left.lexicographicallyPrecedes($0) } }
    }

    /// Returns whether a reader in one direction comes to these bytes before others.
    package func precedes(_ other: ByteBuffer, isReversed: Bool) -> Bool {
        isReversed ? other.precedes(self) : precedes(other)
    }

    package func begins(with prefix: ByteBuffer) -> Bool {
        withUnsafeReadableBytes { bytes in prefix.withUnsafeReadableBytes { bytes.starts(with: $0) } }
    }

    /// A copy that does not keep the memory of a larger buffer alive, as a slice would.
    package var detached: ByteBuffer { withUnsafeReadableBytes { ByteBuffer(bytes: $0) } }
}
