import Consensus
import Coordinator
import NIOPosix
import StateMachines

/// The threads that run the programs of atomic operations. A key has one run at a time, so a slow script delays
/// neither the store nor, while a thread is free, other keys.
///
/// Atomic databases have threads of their own, because one of their commands can take a minute. Each kind has at least
/// two, so that one slow program leaves a thread free.
struct ProgramThreads: Sendable {
    /// The node's memory for each thread, in bytes. The reserve of that much holds the largest heap of a Lua.
    private static let memoryPerThread: Int = 256 << 20
    /// The numbers within which the threads follow the cores. Slow programs need several even on one core.
    private static let countRange: ClosedRange<Int> = 4...64
    private static let databaseCountRange: ClosedRange<Int> = 8...16

    private let threads: NIOThreadPool
    private let databaseThreads: NIOThreadPool
    private let interpreter: ProgramInterpreter
    private let quickInterpreter: ProgramInterpreter
    private let time: ClusterTime

    init(
        _ interpreter: @escaping ProgramInterpreter, quick: @escaping ProgramInterpreter, time: ClusterTime,
        memoryLimit: Int?
    ) {
        let counts = Self.counts(cores: UsableCores.current, memoryLimit: memoryLimit)
        threads = NIOThreadPool(numberOfThreads: counts.shared)
        databaseThreads = NIOThreadPool(numberOfThreads: counts.forDatabases)
        self.interpreter = interpreter
        quickInterpreter = quick
        self.time = time
        threads.start()
        databaseThreads.start()
    }

    static func counts(cores: Int, memoryLimit: Int?) -> (shared: Int, forDatabases: Int) {
        func wanted(in range: ClosedRange<Int>) -> Int { min(max(cores, range.lowerBound), range.upperBound) }
        let affordable = (memoryLimit ?? .max) / memoryPerThread
        let shared: Int = min(max(affordable, 2), wanted(in: countRange))
        return (shared, min(2 + affordable / 2, wanted(in: databaseCountRange)))
    }

    /// Performs a small run on this thread, which costs less than the way to another. Returns `nil` if the run is large
    /// or an operation has failed, as each script and each slow program does here.
    func performQuickly(_ run: BatchRun) -> BatchRun.Result? {
        guard run.isSmall else { return nil }
        let result: BatchRun.Result = run.perform(at: time.read(), interpreter: quickInterpreter, clock: Clock.now)
        return result.responses.contains { if case .failed = $0 { true } else { false } } ? nil : result
    }

    /// Performs a run when it is its turn. After ``stop()``, `completion` is not called.
    func perform(_ run: BatchRun, completion: @escaping @Sendable (BatchRun.Result) -> Void) {
        threads.submit { [interpreter, time] state in
            guard case .active = state else { return }
            completion(run.perform(at: time.read(), interpreter: interpreter, clock: Clock.now))
        }
    }

    /// Does the same for the batch of a group.
    func perform(isForDatabase: Bool, _ job: @escaping @Sendable () -> Void) {
        (isForDatabase ? databaseThreads : threads).submit { if case .active = $0 { job() } }
    }

    func stop() async {
        try? await threads.shutdownGracefully()
        // A batch has no effect of its own, so a long one need not hold up the stop.
        databaseThreads.shutdownGracefully { _ in }
    }
}
