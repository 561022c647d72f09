import Hashing
import StateMachines

/// A block of a ``KeyTable`` that matches its check.
struct KeyBlock: Sendable {
    private let bytes: ByteBuffer
    /// The offset of the list that has the end of each entry.
    private let endsOffset: Int
    let count: Int

    init?(_ whole: ByteBuffer, seed: UInt64) {
        var whole: ByteBuffer = whole
        guard whole.readableBytes >= 12, let bytes = whole.readSlice(length: whole.readableBytes - 8),
            whole.readInteger(as: UInt64.self) == Checksum.of(bytes, seed: seed),
            let count = bytes.getInteger(at: bytes.readableBytes - 4, as: UInt32.self)
        else { return nil }
        (self.bytes, self.count, endsOffset) = (bytes, Int(count), bytes.readableBytes - 4 - 4 * Int(count))
    }

    func token(at index: Int) -> UInt64 { bytes.getInteger(at: end(of: index - 1)) ?? 0 }

    func key(at index: Int) -> ByteBuffer {
        let start: Int = end(of: index - 1) + 8
        return bytes.getSlice(at: start, length: max(end(of: index) - start, 0)) ?? ByteBuffer()
    }

    /// Returns the indices of the keys in a range.
    func indices(in range: KeyRange) -> Range<Int> {
        let first: Int = (0..<count).partitionPoint { !key(at: $0).precedes(range.start) }
        guard let end = range.end else { return first..<count }
        // Most tables have no key of a narrow range.
        guard first < count, key(at: first).precedes(end) else { return first..<first }
        return first..<(first..<count).partitionPoint { !key(at: $0).precedes(end) }
    }

    private func end(of index: Int) -> Int {
        index < 0 ? 0 : Int(bytes.getInteger(at: endsOffset + 4 * index, as: UInt32.self) ?? 0)
    }
}
