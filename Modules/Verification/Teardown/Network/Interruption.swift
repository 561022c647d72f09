import Dispatch
import Glibc
import Synchronization

/// Handles SIGINT and SIGTERM, in the ``Sandbox`` and outside.
///
/// The kernel discards signals without a handler that are sent to process 1, so the program in the sandbox must create
/// one of these before anything else. `unshare`, whose process the user and the shell know, blocks both signals, so
/// this type also looks for signals that wait there.
package final class Interruption {
    /// What the handlers share.
    private final class State: Sendable {
        let counts = Mutex((signals: 0, sightings: 0))
    }

    private static let signals = [SIGINT, SIGTERM]

    private let sources: [any DispatchSourceProtocol]

    /// Handles the signals from now on, until this object is released. `action` gets the number of the signal, and how
    /// many there have been. A program should end in order after the first, and at once after the second.
    init(_ action: @escaping @Sendable (_ signal: Int32, _ count: Int) -> Void) {
        let queue = DispatchQueue(label: "toystore.interruption")
        let state = State()
        let handle = { @Sendable (signal: Int32) in
            let count = state.counts.withLock { counts in
                counts.signals += 1
                return counts.signals
            }
            action(signal, count)
        }
        var sources: [any DispatchSourceProtocol] = Self.signals.map { number in
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler { @Sendable in handle(number) }
            return source
        }
        if let status = Sandbox.outerStatus {
            let timer = DispatchSource.makeTimerSource(queue: queue)
            timer.schedule(deadline: .now(), repeating: .milliseconds(250), leeway: .milliseconds(50))
            timer.setEventHandler { @Sendable in
                guard let signal = Self.waitingSignal(in: status) else { return }
                // Ctrl-C in a terminal reaches both processes, and is handled here once. A signal that has waited for
                // two rounds was sent to `unshare` alone.
                let isNew = state.counts.withLock { counts in
                    counts.sightings += 1
                    return counts.signals == 0 && counts.sightings == 2
                }
                if isNew { handle(signal) }
            }
            sources.append(timer)
        }
        self.sources = sources
        for source in sources {
            source.activate()
        }
    }

    deinit {
        for source in sources {
            source.cancel()
        }
    }

    /// Runs `body`. The first SIGINT or SIGTERM cancels its task, as does the cancellation of this one. A second signal
    /// ends the program at once.
    package static func ending<Result: Sendable>(
        _ say: @escaping @Sendable (String) -> Void, _ body: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        let task = Task { try await body() }
        let interruption = Interruption { signal, count in
            guard count == 1 else { _exit(128 + signal) }
            say("interrupted: ending the nodes; a second signal ends the program at once")
            task.cancel()
        }
        defer { withExtendedLifetime(interruption) {} }
        return try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }

    /// Returns the signal that waits for a process, given a descriptor of its status file (see proc_pid_status(5)).
    private static func waitingSignal(in status: Int32) -> Int32? {
        let text = String(unsafeUninitializedCapacity: 4096) { max(pread(status, $0.baseAddress, $0.count, 0), 0) }
        return waitingSignal(in: text)
    }

    /// Returns the signal that the text of a status file says to be pending for the whole process.
    static func waitingSignal(in status: String) -> Int32? {
        guard let line = status.split(separator: "\n").first(where: { $0.hasPrefix("ShdPnd:") }),
            let pending = UInt64(line.dropFirst("ShdPnd:".count).drop(while: \.isWhitespace), radix: 16)
        else { return nil }
        return signals.first { pending & 1 << UInt64($0 - 1) != 0 }
    }
}
