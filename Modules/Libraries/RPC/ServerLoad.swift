import Synchronization

/// The calls in progress at all connections of an ``RPCServer``.
final class ServerLoad: Sendable {
    private struct State {
        var callCount: Int = 0
        var byteCount: Int = 0
        /// Those who wait for the last call. With any, no call begins.
        var closers: [AsyncStream<Never>.Continuation] = []
    }

    private let byteLimit: Int
    private let state: Mutex<State> = Mutex(State())

    init(byteLimit: Int) {
        self.byteLimit = byteLimit
    }

    var isFull: Bool { state.withLock { $0.byteCount >= byteLimit } }

    /// Counts a call. Returns `false` instead if the server is closing.
    func begin(byteCount: Int) -> Bool {
        state.withLock { state in
            guard state.closers.isEmpty else { return false }
            state.callCount += 1
            state.byteCount += byteCount
            return true
        }
    }

    func grow(by byteCount: Int) { state.withLock { $0.byteCount += byteCount } }

    func end(byteCount: Int) {
        state.withLock { state in
            state.callCount -= 1
            state.byteCount -= byteCount
            if state.callCount == 0 { for closer in state.closers { closer.finish() } }
        }
    }

    /// Lets no further call begin, and returns once none is left, the time is up, or the task is cancelled.
    func drain(within timeout: Duration) async {
        let (end, closer) = AsyncStream<Never>.makeStream()
        state.withLock { state in
            state.closers.append(closer)
            if state.callCount == 0 { closer.finish() }
        }
        let timer: Task<Void, Never> = Task {
            // It throws only if it is cancelled, after the wait.
            try? await Task.sleep(for: timeout)
            closer.finish()
        }
        for await _ in end {}
        timer.cancel()
    }
}
