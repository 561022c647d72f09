import Consensus
import Coordinator
import NIOPosix
import StateMachines

/// The threads that run the programs of atomic operations. A key has one run at a time, so a slow script delays
/// neither the store nor, while a thread is free, other keys.
struct ProgramThreads: Sendable {
    /// The node's memory for each thread, in bytes. The reserve of that much holds the largest heap of a Lua.
    private static let memoryPerThread: Int = 256 << 20
    private static let countLimit: Int = 4

    private let threads: NIOThreadPool
    private let interpreter: ProgramInterpreter
    private let time: ClusterTime

    init(_ interpreter: @escaping ProgramInterpreter, time: ClusterTime, memoryLimit: Int?) {
        threads = NIOThreadPool(
            numberOfThreads: min(max((memoryLimit ?? .max) / Self.memoryPerThread, 1), Self.countLimit))
        self.interpreter = interpreter
        self.time = time
        threads.start()
    }

    /// Performs a run when it is its turn. After ``stop()``, `completion` is not called.
    func perform(_ run: BatchRun, completion: @escaping @Sendable (BatchRun.Result) -> Void) {
        threads.submit { [interpreter, time] state in
            guard case .active = state else { return }
            completion(run.perform(at: time.read(), interpreter: interpreter, clock: Clock.now))
        }
    }

    /// Does the same for the batch of a group.
    func perform(_ job: @escaping @Sendable () -> Void) {
        threads.submit { if case .active = $0 { job() } }
    }

    func stop() async {
        try? await threads.shutdownGracefully()
    }
}
