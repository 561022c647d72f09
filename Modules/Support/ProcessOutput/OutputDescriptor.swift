import Glibc

/// A file descriptor that a program writes to. Any write may fail.
package struct OutputDescriptor: Hashable, Sendable {
    /// The number of the descriptor.
    package let number: Int32

    /// Creates a descriptor from its number.
    package init(number: Int32) {
        self.number = number
    }

    /// Standard output, for results.
    package static let standardOutput = OutputDescriptor(number: STDOUT_FILENO)
    /// Standard error, for log lines, progress and errors.
    package static let standardError = OutputDescriptor(number: STDERR_FILENO)

    /// Whether it is a terminal.
    package var isTerminal: Bool { isatty(number) == 1 }

    /// Prepares the standard descriptors for failures. This must be the first call of a program.
    ///
    /// If a standard descriptor is closed at the start, it is replaced by one that fails every use. Otherwise the next
    /// file or socket would get its number, and output would be written there. A file that reaches its size limit fails
    /// the write instead of ending the process.
    package static func prepareStandardDescriptors() {
        signal(SIGXFSZ, SIG_IGN)
        // The parent process may have ignored the signal, but a program that writes a result must end
        // when its reader has gone.
        signal(SIGPIPE, SIG_DFL)
        for (number, mode) in [(STDIN_FILENO, O_WRONLY), (STDOUT_FILENO, O_RDONLY), (STDERR_FILENO, O_RDONLY)]
        where fcntl(number, F_GETFD) < 0 {
            // `open` returns the lowest free number, which is this one: those below are in use by now.
            _ = open("/dev/null", mode)
        }
    }

    /// Makes writes to a pipe or a socket without a reader fail instead of ending the process. For
    /// programs that must go on.
    package static func ignoreClosedPipes() {
        signal(SIGPIPE, SIG_IGN)
    }

    /// Writes all bytes, and blocks until that is done or fails. Returns how many were written, and the
    /// failure if there is one.
    @discardableResult
    package func write(_ bytes: UnsafeRawBufferPointer) -> (count: Int, failure: OutputFailure?) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = Glibc.write(number, UnsafeRawBufferPointer(rebasing: rest).baseAddress, rest.count)
            if count >= 0 {
                rest = rest.dropFirst(count)
                continue
            }
            switch errno {
            case EINTR: continue
            case EAGAIN: waitUntilWritable()
            case let code: return (bytes.count - rest.count, OutputFailure(code: code))
            }
        }
        return (bytes.count, nil)
    }

    /// Writes a string in UTF-8, and blocks until that is done or fails. Returns the failure if there is one.
    @discardableResult
    package func write(_ text: String) -> OutputFailure? {
        var text = text
        return text.withUTF8 { write(UnsafeRawBufferPointer($0)).failure }
    }

    /// Waits until the descriptor takes bytes. Another process that shares it may have made it non-blocking.
    private func waitUntilWritable() {
        var request = pollfd(fd: number, events: Int16(POLLOUT), revents: 0)
        poll(&request, 1, -1)
    }
}
