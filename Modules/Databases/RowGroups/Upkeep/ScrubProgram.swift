import StateMachines

/// The program with which the scrub looks for lost pages in any group. Its output is the next key, or empty at the
/// end. No other program begins with its first byte.
///
///     255 if it reads the leaves, or 253 if it only looks their names up · first key
package enum ScrubProgram {
    private static let readingTag: UInt8 = 255
    private static let namingTag: UInt8 = 253

    /// Without `readsLeaves`, damage in a leaf shows only once the store knows of it.
    package static func request(from key: ByteBuffer, readsLeaves: Bool = true) -> GroupRequest {
        var program: ByteBuffer = ByteBuffer(integer: readsLeaves ? readingTag : namingTag)
        program.writeImmutableBuffer(key)
        return GroupRequest(program: program, isRead: true)
    }

    package static func matches(_ program: ByteBuffer) -> Bool {
        [readingTag, namingTag].contains(program.readableBytesView.first)
    }

    /// Runs a program, or returns `nil` if it is of another kind.
    package static func run(_ program: ByteBuffer, on rows: GroupRows) throws(GroupFailure) -> ProgramEnd? {
        guard matches(program) else { return nil }
        var start: ByteBuffer = program
        let readsLeaves: Bool = start.readInteger() == readingTag
        return ProgramEnd(try rows.checkPages(from: start, readsLeaves: readsLeaves) ?? ByteBuffer())
    }
}
