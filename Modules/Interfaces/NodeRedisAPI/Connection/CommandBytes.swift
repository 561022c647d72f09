import RedisCommands

/// The input of a ``CommandParser``, for the time of one call. It reads the lines that announce arrays and strings.
struct CommandBytes {
    /// The maximum length of such a line, in bytes.
    private static let headerByteLimit: Int = 24

    let bytes: UnsafeRawBufferPointer
    /// The maximum size of a command.
    let byteLimit: Int

    /// Returns the length and the offset of the argument at a position, or `nil` if more input is needed.
    func argumentHeader(at position: Int) throws(CommandParser.Failure) -> (length: Int, start: Int)? {
        guard position < bytes.count else { return nil }
        guard bytes[position] == UInt8(ascii: "$") else {
            throw .malformed("expected '$', got '\(Unicode.Scalar(bytes[position]))'")
        }
        guard let (length, start) = try header(of: "bulk", at: position) else { return nil }
        guard length >= 0 else { throw .malformed("invalid bulk length") }
        guard length <= byteLimit - start - 2 else {
            throw .malformed("invalid bulk length: a command has at most \(byteLimit) bytes")
        }
        return (length, start)
    }

    /// Returns the number in the line at a position and the offset after that line, or `nil` if more input is needed.
    func header(of type: StaticString, at position: Int) throws(CommandParser.Failure) -> (number: Int, end: Int)? {
        let (start, limit): (Int, Int) = (position + 1, position + 1 + Self.headerByteLimit)
        var end: Int = start
        while end < min(limit, bytes.count), bytes[end] != .carriageReturn { end += 1 }
        guard end < limit else { throw .malformed("invalid \(type) length") }
        guard end + 2 <= bytes.count else { return nil }
        guard let number = Int(decimal: UnsafeRawBufferPointer(rebasing: bytes[start..<end])), endsLine(at: end) else {
            throw .malformed("invalid \(type) length")
        }
        return (number, end + 2)
    }

    /// Returns whether the two bytes at an offset end a line. They must exist.
    func endsLine(at offset: Int) -> Bool { bytes[offset] == .carriageReturn && bytes[offset + 1] == .lineFeed }
}
