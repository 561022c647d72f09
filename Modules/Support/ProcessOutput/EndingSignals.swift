import Dispatch
import Glibc
import Synchronization

/// SIGINT and SIGTERM. A signal that the parent process has ignored stays ignored, as a shell expects of a program that
/// it starts in the background.
package enum EndingSignals {
    /// The pipe through which the handler passes a signal to a thread.
    private static let pipeEnd = Atomic<Int32>(-1)

    /// Calls `action` with the first of these signals, on a thread that may block. It has to end the process in a
    /// limited time. Later signals do nothing, because `timeout` sends its signal twice.
    package static func handle(_ action: @escaping @Sendable (Int32) -> Void) {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { return }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        _ = fcntl(ends[1], F_SETFL, O_NONBLOCK)
        pipeEnd.store(ends[1], ordering: .sequentiallyConsistent)
        DispatchQueue(label: "toystore.signals").async { [readingEnd = ends[0]] in
            var number: UInt8 = 0
            while read(readingEnd, &number, 1) < 0, errno == EINTR {}
            action(Int32(number))
        }
        install { number in
            let code = errno
            var byte = UInt8(truncatingIfNeeded: number)
            _ = write(EndingSignals.pipeEnd.load(ordering: .sequentiallyConsistent), &byte, 1)
            errno = code
        }
    }

    /// Ends the process as a signal without a handler does. Process 1 exits with 128 plus its number instead. Safe in a
    /// signal handler.
    package static func end(by number: Int32) -> Never {
        signal(number, SIG_DFL)
        var signals = sigset_t()
        sigemptyset(&signals)
        sigaddset(&signals, number)
        pthread_sigmask(SIG_UNBLOCK, &signals, nil)
        raise(number)
        _exit(128 + number)
    }

    /// Lets the signals end process 1 too. The kernel discards those for which it has no handler.
    static func prepareProcessOne() {
        if getpid() == 1 { install { EndingSignals.end(by: $0) } }
    }

    private static func install(_ handler: @convention(c) (Int32) -> Void) {
        for number in [SIGINT, SIGTERM]
        where unsafeBitCast(signal(number, handler), to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self) {
            signal(number, SIG_IGN)
        }
    }
}
