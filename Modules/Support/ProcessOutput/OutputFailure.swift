import Glibc

/// Why bytes could not be written to a descriptor: the system's error.
package struct OutputFailure: Error, Hashable, Sendable {
    /// The `errno` value.
    package let code: Int32

    /// Creates a failure from an `errno` value.
    package init(code: Int32) {
        self.code = code
    }

    /// Whether the reader of a pipe or a socket has gone, which is how readers such as `head` end a program early.
    package var isClosedPipe: Bool { code == EPIPE }
}

extension OutputFailure: CustomStringConvertible {
    /// The system's message, without a full stop: `No space left on device`.
    package var description: String {
        switch code {
        case EBADF: "it is closed"
        case EPIPE: "its reader has exited"
        default: String(cString: strerror(code))
        }
    }
}
