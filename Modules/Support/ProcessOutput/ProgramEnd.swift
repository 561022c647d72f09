// `stdout` is a global variable that is never changed.
@preconcurrency import Glibc

/// Ends a program whose output is its result. The exit code is chosen after the last byte has been written.
package enum ProgramEnd {
    /// The exit code if not all of the output could be written: 4.
    package static let unwrittenCode: Int32 = 4
    /// The exit code if the reader of the output has gone, as `head` does: 141, as for a program that SIGPIPE ends.
    package static let unreadCode: Int32 = 128 + SIGPIPE

    /// Ends the process.
    ///
    /// - Parameters:
    ///   - code: The exit code, unless it is 0 and not all of the output could be written.
    ///   - message: The last message. It goes to standard output if the code is 0, and otherwise to standard error.
    ///   - program: The program's name, with which error messages begin.
    package static func exit(_ code: Int32, saying message: String = "", of program: String) -> Never {
        if !message.isEmpty {
            if code == 0 {
                print(message)
            } else {
                OutputDescriptor.standardError.write(message + "\n")
            }
        }
        guard let failure = closeStandardOutput() else { Glibc.exit(code) }
        guard !failure.isClosedPipe else { Glibc.exit(code == 0 ? unreadCode : code) }
        OutputDescriptor.standardError.write(
            "\(program): not all of the output could be written to the standard output: \(failure).\n")
        Glibc.exit(code == 0 ? unwrittenCode : code)
    }

    /// Writes what `print` has buffered, and returns the failure of this or of any earlier write. Some file systems
    /// report a full disk only when a file is closed.
    private static func closeStandardOutput() -> OutputFailure? {
        let hasFailed = ferror(stdout) != 0
        guard fflush(stdout) == 0 else { return OutputFailure(code: errno) }
        // The reason for an earlier failure is not recorded. It is nearly always a full disk.
        guard !hasFailed else { return OutputFailure(code: ENOSPC) }
        return close(STDOUT_FILENO) == 0 ? nil : OutputFailure(code: errno)
    }
}
