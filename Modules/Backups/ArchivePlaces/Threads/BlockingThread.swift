import Dispatch
import NIOConcurrencyHelpers

/// A thread for system calls that may never return, as on a mount whose server is gone. Nothing waits for its end.
struct BlockingThread: Sendable {
    private let queue: DispatchQueue = DispatchQueue(label: "toystore.archive-files")

    func execute(_ work: @escaping @Sendable () -> Void) {
        queue.async(execute: work)
    }

    /// Runs work after the earlier work. A cancellation ends the wait, and frees work that has not begun.
    func perform<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        let waiting = NIOLockedValueBox<(@Sendable () throws -> Value)?>(work)
        defer { waiting.withLockedValue { $0 = nil } }
        let (results, continuation) = AsyncThrowingStream<Value, any Error>.makeStream()
        execute {
            guard let work = waiting.withLockedValue({ $0 }) else { return }
            continuation.yield(with: Result<Value, any Error> { try work() })
        }
        for try await value in results { return value }
        throw CancellationError()
    }
}
