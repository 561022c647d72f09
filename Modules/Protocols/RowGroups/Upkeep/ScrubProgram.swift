import StateMachines

/// The program with which the scrub reads some rows of any group. Its output is the next key, or empty at the
/// end. No other program begins with its first byte.
///
///     255 · first key
package enum ScrubProgram {
    private static let tag: UInt8 = 255
    /// The size from which it reads no further rows, because clients wait while it runs.
    private static let byteTarget: Int = 256 << 10
    /// What a row counts besides its bytes.
    private static let rowBytes: Int = 64

    package static func request(from key: ByteBuffer) -> GroupRequest {
        var program: ByteBuffer = ByteBuffer(integer: tag)
        program.writeImmutableBuffer(key)
        return GroupRequest(program: program, isRead: true)
    }

    package static func matches(_ program: ByteBuffer) -> Bool { program.readableBytesView.first == tag }

    /// Runs a program, or returns `nil` if it is of another kind.
    package static func run(_ program: ByteBuffer, on rows: GroupRows) throws(GroupFailure) -> ProgramEnd? {
        var start: ByteBuffer = program
        guard start.readInteger() == tag else { return nil }
        var (rest, byteCount): (KeyRange, Int) = (KeyRange(start: start, end: nil), 0)
        while byteCount < byteTarget {
            let found: [GroupRows.Row] = try rows.rows(in: rest, limit: 16)
            guard let last = found.last else { return ProgramEnd(ByteBuffer()) }
            for row in found { byteCount += row.key.readableBytes + row.value.readableBytes + rowBytes }
            rest = rest.after(last.key, isReversed: false)
        }
        return ProgramEnd(rest.start)
    }
}
