import NIOCore
import RedisCommands

/// An incremental parser of commands: arrays of bulk strings, and inline commands as people type them.
///
/// It keeps its position between calls, so its work is linear however the input is divided. It allocates nothing on a
/// client's announcement of a length. A command cannot contain arrays, so there is no nesting to limit.
struct CommandParser {
    /// The reason why the input cannot be parsed any further.
    enum Failure: Error, Equatable {
        /// The input violates the protocol or a limit.
        case malformed(String)
        /// The input is a request of HTTP or HTTPS, so it may come from a web page.
        case http
    }

    /// The maximum length of an inline command, in bytes.
    static let inlineByteLimit = 64 << 10
    /// The maximum number of empty commands that one call skips.
    private static let emptyCommandLimit = 4096
    /// The first byte that a client of TLS sends.
    private static let handshakeRecord: UInt8 = 22
    /// The size of the copy that short commands share, in bytes. Any of their arguments keeps all of it alive.
    private static let sharedBytes: Int = 256
    private static let noInput = ByteBuffer()

    private let argumentLimit: Int
    private let byteLimit: Int
    /// The input from the beginning of the current command on. All offsets count from its reader index.
    private var input = noInput
    /// A copy of the first bytes of that input, which was made for an earlier command.
    private var copied: ByteBuffer = noInput
    /// The offset up to which the current command has been parsed.
    private var position = 0
    /// The number of arguments that the current array has announced; 0 before its header.
    private(set) var argumentCount = 0
    private var ranges: [Range<Int>] = []
    /// The memory for the arguments of the next command.
    private var spare: [ByteBuffer] = []
    /// The length of the argument for which ``next()`` has last needed more input; 0 if it has needed something else.
    private(set) var awaitedLength: Int = 0
    /// What is still to come of a command that is skipped: bytes of one argument, and further arguments.
    private var skipped: (bytes: Int, arguments: Int) = (0, 0)

    /// Creates a parser for commands of at most `argumentLimit` arguments and `byteLimit` bytes.
    init(argumentLimit: Int, byteLimit: Int) {
        self.argumentLimit = argumentLimit
        self.byteLimit = byteLimit
    }

    /// The number of bytes that have not been returned as commands yet.
    var byteCount: Int { input.readableBytes }

    /// The size that the incomplete command is known to have.
    var announcedByteCount: Int { position + awaitedLength }

    /// The name of the incomplete command; empty until it has arrived.
    var keyword: String {
        ranges.first.flatMap { input.getSlice(at: input.readerIndex + $0.lowerBound, length: $0.count) }?.keyword ?? ""
    }

    /// Whether the rest of a skipped command is still to come.
    var isSkipping: Bool { skipped != (0, 0) }

    mutating func append(_ bytes: ByteBuffer) {
        guard input.readableBytes > 0 else { return input = bytes }
        if input.readerIndex > input.readableBytes {
            input.discardReadBytes()
        }
        input.writeImmutableBuffer(bytes)
    }

    /// Forgets all input.
    mutating func discardInput() {
        position = byteCount
        finishCommand()
    }

    /// Discards the command with the awaited argument, and the rest of it when that arrives.
    mutating func skipCommand() {
        skipped = (0, argumentCount - ranges.count)
        awaitedLength = 0
        finishCommand()
    }

    /// Discards what has arrived of a skipped command. Returns whether that has ended.
    private mutating func skip() throws(Failure) -> Bool {
        while skipped != (0, 0) {
            if skipped.bytes == 0 {
                let header: (length: Int, start: Int)? = try input.withUnsafeReadableBytes { (bytes) throws(Failure) in
                    try CommandBytes(bytes: bytes, byteLimit: byteLimit).argumentHeader(at: position)
                }
                guard let (length, start) = header else { return false }
                skipped = (start + length + 2, skipped.arguments - 1)
            }
            position = min(skipped.bytes, byteCount)
            skipped.bytes -= position
            finishCommand()
            guard skipped.bytes == 0 else { return false }
        }
        return true
    }

    /// Returns the arguments of the next command, of which the first is its name, or `nil` if more input is needed.
    mutating func next() throws(Failure) -> [ByteBuffer]? {
        awaitedLength = 0
        guard try skip() else { return nil }
        for _ in 0..<Self.emptyCommandLimit {
            guard let first = byte(at: 0) else { return nil }
            // A page can put commands into the handshake of TLS too, as a session ticket.
            guard first != Self.handshakeRecord else { throw .http }
            // The greeting of RPC begins with its length, and may lack the newline that would end an inline command.
            guard first != 0 || byte(at: 1) != 0 else { throw .malformed("this port speaks the Redis protocol") }
            guard let arguments = try first == UInt8(ascii: "*") ? nextArray() : nextInline() else { return nil }
            finishCommand()
            // Like Redis, it ignores empty lines and empty arrays.
            if !arguments.isEmpty { return arguments }
        }
        throw .malformed("too many empty commands")
    }

    /// Takes back the arguments of a short command, whose array can then hold those of the next.
    mutating func reuse(_ arguments: consuming [ByteBuffer]) {
        guard arguments.count <= 5 else { return }
        arguments.removeAll(keepingCapacity: true)
        spare = arguments
    }

    private mutating func nextArray() throws(Failure) -> [ByteBuffer]? {
        let input: ByteBuffer = input
        return try input.withUnsafeReadableBytes { (bytes) throws(Failure) in
            try nextArray(in: CommandBytes(bytes: bytes, byteLimit: byteLimit))
        }
    }

    private mutating func nextArray(in text: CommandBytes) throws(Failure) -> [ByteBuffer]? {
        if argumentCount == 0 {
            guard let (count, end) = try text.header(of: "multibulk", at: position) else { return nil }
            guard count <= argumentLimit else {
                throw .malformed("invalid multibulk length: a command has at most \(argumentLimit) arguments")
            }
            (argumentCount, position) = (max(count, 0), end)
        }
        while ranges.count < argumentCount {
            guard let (length, start) = try text.argumentHeader(at: position) else { return nil }
            let end = start + length
            guard end + 2 <= text.bytes.count else {
                awaitedLength = length
                return nil
            }
            guard text.endsLine(at: end) else { throw .malformed("expected CRLF after a bulk string") }
            ranges.append(start..<end)
            position = end + 2
        }
        // A copy, so that a small argument does not keep all the input alive while its command waits.
        if copied.readableBytes < position {
            let bytes = UnsafeRawBufferPointer(rebasing: text.bytes.prefix(max(position, Self.sharedBytes)))
            copied = ByteBufferAllocator().buffer(capacity: bytes.count)
            copied.writeBytes(bytes)
        }
        var arguments: [ByteBuffer] = exchange(&spare, with: [])
        arguments.reserveCapacity(ranges.count)
        for range in ranges {
            arguments.append(
                copied.getSlice(at: copied.readerIndex + range.lowerBound, length: range.count) ?? Self.noInput)
        }
        return arguments
    }

    private mutating func nextInline() throws(Failure) -> [ByteBuffer]? {
        let text = input.readableBytesView.prefix(Self.inlineByteLimit)
        guard let end = text.dropFirst(position).firstIndex(of: .lineFeed) else {
            guard text.count < Self.inlineByteLimit else { throw .malformed("too big inline request") }
            position = text.count
            return nil
        }
        position = end + 1 - text.startIndex
        guard let words = InlineCommand.words(of: Array(text[..<end])) else {
            throw .malformed("unbalanced quotes in request")
        }
        guard !InlineCommand.isHTTP(words) else { throw .http }
        return words
    }

    private mutating func finishCommand() {
        if position < copied.readableBytes {
            copied.moveReaderIndex(forwardBy: position)
        } else {
            copied = Self.noInput
        }
        input.moveReaderIndex(forwardBy: position)
        if input.readableBytes == 0 {
            input = Self.noInput
        } else if input.capacity > max(8 * input.readableBytes, Self.inlineByteLimit) {
            // Only the remaining bytes count towards the limits, so they must not keep a large buffer alive.
            input = ByteBuffer(bytes: input.readableBytesView)
        }
        (position, argumentCount) = (0, 0)
        ranges.removeAll(keepingCapacity: ranges.count <= 64)
    }

    private func byte(at offset: Int) -> UInt8? {
        input.getInteger(at: input.readerIndex + offset)
    }
}
