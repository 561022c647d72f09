import Consensus
import Coordinator
import NIOPosix
import StateMachines

/// The threads that run the programs of atomic operations. A key has one run at a time, so a slow script delays
/// neither the store nor other keys.
struct ProgramThreads: Sendable {
    /// Each may have a Lua with its memory, so their number does not grow with the processor.
    private static let count: Int = 4

    private let threads: NIOThreadPool = NIOThreadPool(numberOfThreads: count)
    private let interpreter: ProgramInterpreter
    private let time: ClusterTime

    init(_ interpreter: @escaping ProgramInterpreter, time: ClusterTime) {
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

    func stop() async {
        try? await threads.shutdownGracefully()
    }
}
