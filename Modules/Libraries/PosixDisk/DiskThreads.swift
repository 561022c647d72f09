import NIOPosix
import Storage

/// Threads that wait for the disk in place of tasks. They take calls from one queue, and end with this object.
final class DiskThreads: Sendable {
    private let pool: NIOThreadPool

    init(count: Int) {
        pool = NIOThreadPool(numberOfThreads: count)
        pool.start()
    }

    deinit { pool.shutdownGracefully { _ in } }

    /// Runs a call even if the task is cancelled. `runIfActive` would skip it, and leave a queued batch to a later
    /// write.
    func run<Value: Sendable>(_ work: @escaping @Sendable () throws(StorageFailure) -> Value)
        async throws(StorageFailure) -> Value
    {
        defer { withExtendedLifetime(self) {} }
        let result: Result<Value, StorageFailure> = await withCheckedContinuation { continuation in
            pool.submit { _ in continuation.resume(returning: Result(catching: work)) }
        }
        return try result.get()
    }
}
