import Glibc

/// Why bytes could not be written to a descriptor: the system's error.
public struct OutputFailure: Error, Hashable, Sendable {
    /// The `errno` value.
    public let code: Int32

    /// Creates a failure from an `errno` value.
    public init(code: Int32) {
        self.code = code
    }

    /// Whether the reader of a pipe or a socket has gone, which is how readers such as `head` end a program early.
    public var isClosedPipe: Bool { code == EPIPE }
}

extension OutputFailure: CustomStringConvertible {
    /// The system's message, without a full stop: `No space left on device`.
    public var description: String {
        switch code {
        case EBADF: "it is closed"
        case EPIPE: "its reader has exited"
        default: String(cString: strerror(code))
        }
    }
}
