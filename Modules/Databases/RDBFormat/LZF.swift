import StateMachines

/// The compression of strings: runs of literal bytes, and copies of earlier output.
enum LZF {
    /// Returns the original bytes, or `nil` unless there are exactly `length`.
    static func expand(_ packed: ByteBuffer, to length: Int) -> ByteBuffer? {
        var (rest, output): (ByteBuffer, ByteBuffer) = (packed, ByteBuffer())
        func byte() -> Int? { rest.readInteger(as: UInt8.self).map { Int($0) } }
        while output.readableBytes <= length, let control = byte() {
            if control < 32 {
                guard let literal = rest.readSlice(length: control + 1) else { return nil }
                output.writeImmutableBuffer(literal)
                continue
            }
            guard let extra = control >> 5 == 7 ? byte() : 0, let low = byte() else { return nil }
            let start: Int = output.writerIndex - ((control & 31) << 8 + low + 1)
            let end: Int = output.writerIndex + control >> 5 + extra + 2
            // A copy may overlap its own output, and then repeats a pattern.
            while output.writerIndex < end {
                let count: Int = min(end - output.writerIndex, output.writerIndex - start)
                guard let earlier = output.getBytes(at: start, length: count) else { return nil }
                output.writeBytes(earlier)
            }
        }
        return output.readableBytes == length ? output : nil
    }
}
