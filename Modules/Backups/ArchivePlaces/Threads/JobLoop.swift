import Causality
import ClusterArchive
import Glibc
import GroupSnapshots
import NIOCore
import NIOPosix
import StateMachines
import Synchronization

/// The real scheduler: an event loop with a thread of its own, on which jobs and all their completions run.
///
/// `after`, `call` and `callback` are for code on the loop, and the other functions for any thread.
package final class JobLoop: Scheduler, Sendable {
    /// Something that is not `Sendable`, such as a job between two calls. Only code on the loop may use its value.
    package struct Held<Value>: Sendable {
        fileprivate let bound: NIOLoopBound<Value>

        package var value: Value { bound.value }
    }

    private let group: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let readTime: @Sendable () -> CommonTime
    /// What ends each wait and each task that is under way; `nil` after the shutdown.
    private let cancellations: Mutex<[UInt64: @Sendable () -> Void]?> = Mutex([:])

    /// Starts the thread. Without a source of the cluster's time, the loop trusts the host's clock.
    package init(time: (@Sendable () -> CommonTime)? = nil) {
        readTime = time ?? { @Sendable in CommonTime(UInt64(clamping: JobLoop.read(CLOCK_REALTIME) / 1_000_000)) }
    }

    /// A reading of the same clock as a node's.
    package var now: Instant { Instant(nanoseconds: Self.read(CLOCK_BOOTTIME)) }
    package var time: CommonTime { readTime() }

    package func draw() -> UInt64 { UInt64.random(in: .min ... .max) }

    package func after(_ delay: Duration, then next: @escaping () -> Void) {
        _ = group.next().assumeIsolated().scheduleTask(in: TimeAmount(delay)) {
            if self.isRunning { next() }
        }
    }

    /// Runs a function on the loop, unless that shuts down first.
    package func execute(_ body: @escaping @Sendable () -> Void) {
        // The lock keeps the event loop from ending between the check and the call.
        cancellations.withLock { cancellations in
            guard cancellations != nil else { return }
            group.next().execute {
                if self.isRunning { body() }
            }
        }
    }

    /// Starts a job on the loop, and waits for its completion.
    ///
    /// It throws `CancellationError` if the task is cancelled, or the loop shuts down. Only the latter stops the job.
    package func run<Value: Sendable, Failure: Error>(
        _ start: @escaping @Sendable (@escaping (Result<Value, Failure>) -> Void) -> Void
    ) async throws -> Value {
        try Task.checkCancellation()
        let (results, continuation) = AsyncStream<Result<Value, Failure>>.makeStream()
        let id = draw()
        remember(id) { continuation.finish() }
        defer { forget(id) }
        execute { start { continuation.yield($0) } }
        for await result in results { return try result.get() }
        throw CancellationError()
    }

    /// Creates something on the loop, for later calls of `run`.
    package func hold<Value>(_ make: @escaping @Sendable () throws -> Value) async throws -> Held<Value> {
        try await run { (finish: @escaping (Result<Held<Value>, any Error>) -> Void) in
            finish(Result { Held(bound: NIOLoopBound(try make(), eventLoop: self.group.next())) })
        }
    }

    /// Runs a job whose result has to stay on the loop.
    package func holdResult<Value>(
        of start: @escaping @Sendable (@escaping ArchiveCompletion<Value>) -> Void
    ) async throws -> Held<Value> {
        try await run { (finish: @escaping ArchiveCompletion<Held<Value>>) in
            start { result in finish(result.map { Held(bound: NIOLoopBound($0, eventLoop: self.group.next())) }) }
        }
    }

    /// Returns something about what the loop holds.
    package func read<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async throws -> Value {
        try await run { (finish: @escaping (Result<Value, Never>) -> Void) in finish(.success(body())) }
    }

    /// Returns a function for any thread, which passes its argument to `next` on the loop.
    package func callback<Value: Sendable>(_ next: @escaping (Value) -> Void) -> @Sendable (Value) -> Void {
        let bound = NIOLoopBound(next, eventLoop: group.next())
        return { value in self.execute { bound.value(value) } }
    }

    /// Runs an asynchronous function in a task, and passes its result to `next` on the loop.
    package func call<Value: Sendable>(
        _ work: @escaping @Sendable () async -> Value, then next: @escaping (Value) -> Void
    ) {
        let id = draw()
        let finish = callback { (value: Value) in
            self.forget(id)
            next(value)
        }
        let task = Task { finish(await work()) }
        remember(id) { task.cancel() }
    }

    /// Drops all timers and completions, cancels the tasks without waiting for them, and ends the thread.
    package func shutDown() async {
        let pending = cancellations.withLock { cancellations in
            defer { cancellations = nil }
            return cancellations ?? [:]
        }
        for cancel in pending.values { cancel() }
        try? await group.shutdownGracefully()
    }

    private var isRunning: Bool { cancellations.withLock { $0 != nil } }

    private func remember(_ id: UInt64, cancel: @escaping @Sendable () -> Void) {
        cancellations.withLock { $0?[id] = cancel }
        if !isRunning { cancel() }
    }

    private func forget(_ id: UInt64) {
        cancellations.withLock { $0?[id] = nil }
    }

    private static func read(_ clock: clockid_t) -> Int64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
