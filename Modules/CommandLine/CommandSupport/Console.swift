import ClusterClient
import FoundationEssentials
import Glibc
import NIOConcurrencyHelpers
import ProcessOutput
import StateMachines

/// The environment, input and output of a command.
package struct Console: Sendable {
    /// The environment variables.
    package var environment: [String: String]
    /// Whether the standard output is a terminal.
    package var isTerminal: Bool
    /// Reads the whole standard input, or a whole file if there is a path. Fails if there are more than `limit` bytes.
    package var readAll: @Sendable (_ path: String?, _ limit: Int) throws(ReadFailure) -> ByteBuffer
    /// Writes all bytes to the standard output. Returns the failure, if there is one.
    package var writeBytes: @Sendable (ByteBuffer) -> OutputFailure?
    /// Writes to the standard error.
    package var complain: @Sendable (String) -> Void
    /// Returns the number of columns of the terminal that the standard error is, or `nil` if it is not a terminal.
    package var errorWidth: @Sendable () -> Int?
    /// Reads a line that a person enters, or `nil` at the end of the input. This is `nil` if nobody can answer, because
    /// the standard input is not a terminal.
    package var readAnswer: (@Sendable () -> String?)?
    /// Returns the size of the terminal that the standard output is, or `nil` if it is not a terminal.
    var outputSize: @Sendable () -> Screen.Size? = { nil }
    /// Whether a program reads the standard error, and expects nothing there but a failure as JSON.
    package var isErrorOutputJSON = false
    /// The arguments of the program, as the system has passed them.
    package var arguments: [[UInt8]] = []
    /// What a signal does to the command.
    package let interruption = Interruption()
    /// The login of the command, once its files have been read.
    package var login: NIOLockedValueBox<ClientLogin?> = NIOLockedValueBox(nil)

    /// Why input could not be read.
    package enum ReadFailure: Error {
        /// The error as the system reports it.
        case system(String)
        case tooLong
    }

    /// Writes to the standard output. If that fails, the message ends with `effect`: what the
    /// command has done nevertheless.
    package func write(_ bytes: ByteBuffer, effect: String = "") throws(CommandFailure) {
        guard let failure = writeBytes(bytes) else { return }
        // A reader that stops early, such as `head`, ends the program, and that is not an error.
        guard !failure.isClosedPipe else { throw CommandFailure(.readerEnded, "") }
        throw CommandFailure(
            .notWritten, "not all of the output could be written to the standard output: \(failure).\(effect)")
    }

    package func write(_ text: String, effect: String = "") throws(CommandFailure) {
        try write(ByteBuffer(string: text), effect: effect)
    }

    /// Writes a remark for people to the standard error, unless a program expects JSON there.
    package func remark(_ text: String) {
        if !isErrorOutputJSON { complain(text) }
    }

    /// The console of this process.
    package static let system = Console(
        environment: ProcessInfo.processInfo.environment,
        isTerminal: isatty(STDOUT_FILENO) == 1,
        readAll: { path, limit throws(ReadFailure) in
            guard let path else { return try read(STDIN_FILENO, limit: limit) }
            let file = open(path, O_RDONLY | O_CLOEXEC)
            guard file >= 0 else { throw systemFailure() }
            defer { Glibc.close(file) }
            return try read(file, limit: limit)
        },
        writeBytes: { $0.withUnsafeReadableBytes { OutputDescriptor.standardOutput.write($0).failure } },
        complain: { OutputDescriptor.standardError.write($0) },
        errorWidth: { size(of: STDERR_FILENO)?.columns },
        readAnswer: isatty(STDIN_FILENO) == 1 ? { @Sendable in readLine() } : nil,
        outputSize: { size(of: STDOUT_FILENO) })

    private static func size(of file: Int32) -> Screen.Size? {
        guard isatty(file) == 1 else { return nil }
        var size = winsize()
        guard ioctl(file, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else {
            return Screen.Size(columns: 80, lines: 24)
        }
        return Screen.Size(columns: Int(size.ws_col), lines: Int(size.ws_row))
    }

    private static func read(_ file: Int32, limit: Int) throws(ReadFailure) -> ByteBuffer {
        var bytes = ByteBuffer()
        while bytes.readableBytes <= limit {
            var count = 0
            bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: 1 << 16) { room in
                count = Glibc.read(file, room.baseAddress, room.count)
                return max(count, 0)
            }
            if count == 0 { return bytes }
            guard count > 0 || errno == EINTR else { throw systemFailure() }
        }
        throw .tooLong
    }

    private static func systemFailure() -> ReadFailure {
        .system(String(cString: strerror(errno)))
    }
}
