import Glibc
import ProcessOutput

/// The whole terminal, for a display that replaces itself. There may be only one at a time.
///
/// It uses the terminal's alternate screen, hides the cursor, and reads keys without an echo. All of that is undone by
/// ``close()``, or by a signal that ends the process.
struct FullScreen {
    private static let endingSignals = [SIGINT, SIGTERM, SIGHUP, SIGQUIT]
    /// The modes to restore, or `nil` if the standard input is not a terminal. A signal handler can reach only global
    /// state. This is safe because it is written before the handlers are installed.
    nonisolated(unsafe) private static var originalModes: termios?

    /// Takes over the terminal.
    init() {
        var modes = termios()
        Self.originalModes = tcgetattr(STDIN_FILENO, &modes) == 0 ? modes : nil
        for number in Self.endingSignals {
            signal(number) { number in
                FullScreen.restore()
                EndingSignals.end(by: number)
            }
        }
        // A suspended process would leave the shell with a terminal in this state.
        signal(SIGTSTP, SIG_IGN)
        if Self.originalModes != nil {
            modes.c_lflag &= ~tcflag_t(ICANON | ECHO)
            tcsetattr(STDIN_FILENO, TCSANOW, &modes)
        }
        // The alternate screen, without the cursor, and with long lines cut off.
        Self.send("\u{1B}[?1049h\u{1B}[?25l\u{1B}[?7l")
    }

    /// Returns the codes and the text that replace the screen's content with as many of these lines as fit. They
    /// overwrite the old ones, because clearing the screen first would flicker.
    func frame(_ text: String, lines: Int) -> String {
        let shown = text.split(separator: "\n", omittingEmptySubsequences: false).prefix(max(lines, 1))
        return "\u{1B}[H" + shown.map { "\u{1B}[K\($0)" }.joined(separator: "\n") + "\u{1B}[J"
    }

    /// Returns whether `q` was pressed since the last call. Does not wait.
    func wasAskedToQuit() -> Bool {
        var request = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        guard Self.originalModes != nil, poll(&request, 1, 0) > 0 else { return false }
        var keys = [UInt8](repeating: 0, count: 64)
        let count = keys.withUnsafeMutableBytes { read(STDIN_FILENO, $0.baseAddress, $0.count) }
        return keys.prefix(max(count, 0)).contains(UInt8(ascii: "q"))
    }

    /// Gives the terminal back as it was.
    func close() {
        Self.restore()
        for number in Self.endingSignals + [SIGTSTP] { signal(number, SIG_DFL) }
    }

    /// Calls only functions that are safe in a signal handler.
    private static func restore() {
        send("\u{1B}[?7h\u{1B}[?25h\u{1B}[?1049l")
        if var modes = originalModes { tcsetattr(STDIN_FILENO, TCSAFLUSH, &modes) }
    }

    private static func send(_ codes: StaticString) {
        _ = write(STDOUT_FILENO, codes.utf8Start, codes.utf8CodeUnitCount)
    }
}
