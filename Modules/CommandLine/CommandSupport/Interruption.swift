import Glibc
import ProcessOutput
import Synchronization

/// What SIGINT and SIGTERM do to a command. They end it at once, unless it has something to give back to the cluster.
/// Either way it says how to continue, and the process ends by the signal, so that a shell's loop ends too.
package final class Interruption: Sendable {
    /// The time in seconds for which ``delaying(_:)`` can delay the end.
    private static let patience: UInt32 = 5

    private struct State {
        var message = ""
        var cancel: (@Sendable () -> Void)?
        var signal: Int32?
        var patience: UInt32 = Interruption.patience
    }

    private static let isDelaying: TaskLocal<Bool> = TaskLocal(wrappedValue: false)

    private let state = Mutex(State())

    /// Handles the signals of this process from now on.
    package func listen() {
        EndingSignals.handle { [self] signal in
            let cancel = state.withLock { state in
                state.signal = signal
                return state.cancel
            }
            if let cancel {
                cancel()
                sleep(state.withLock { $0.patience })
            }
            endIfInterrupted()
        }
    }

    /// Runs `body`. A signal cancels it, and ends the process once the outermost such call has returned.
    package func delaying<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard !Self.isDelaying.get() else { return try await body() }
        let task = Task { try await Self.isDelaying.withValue(true) { try await body() } }
        state.withLock { $0.cancel = { task.cancel() } }
        let result = await withTaskCancellationHandler {
            await task.result
        } onCancel: {
            task.cancel()
        }
        state.withLock { $0.cancel = nil }
        endIfInterrupted()
        return try result.get()
    }

    /// Makes a signal the regular end of the command: it calls `stop`, and ends the process only after some time.
    package func askToStop(within seconds: UInt32, _ stop: @escaping @Sendable () -> Void) {
        state.withLock { ($0.cancel, $0.patience) = (stop, seconds) }
    }

    fileprivate func setMessage(_ message: String) {
        state.withLock { $0.message = message }
    }

    private func endIfInterrupted() {
        state.withLock { state in
            guard let signal = state.signal else { return }
            // A reader that has stalled must not keep the process alive.
            var request = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
            if poll(&request, 1, 0) > 0, request.revents == Int16(POLLOUT) {
                OutputDescriptor.standardError.write(state.message)
            }
            EndingSignals.end(by: signal)
        }
    }
}

extension Console {
    /// Sets what the command advises if a signal ends it from now on.
    package func ifInterrupted(say advice: String) {
        if !isErrorOutputJSON { interruption.setMessage("toystore: interrupted. \(advice)\n") }
    }
}
