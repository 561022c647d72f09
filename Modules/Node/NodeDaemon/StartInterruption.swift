// The sources are only used by the initializer.
@preconcurrency import Dispatch
import Glibc
import Logging
import Synchronization

/// Ends the process if SIGTERM or SIGINT comes during a step of the start that cannot be cancelled, such as reading a
/// long log. The node has not served yet, and its files survive any end of the process.
///
/// It has a queue of its own, because such a step may block the only thread that runs tasks.
final class StartInterruption: Sendable {
    /// How long the start may take to end by itself.
    private static let grace = DispatchTimeInterval.seconds(3)

    private let isOver = Atomic(false)
    private let sources = Mutex<[any DispatchSourceSignal]>([])

    /// Begins to watch the signals, and calls `stop` for each.
    init(log: NodeLog, stop: @escaping @Sendable () -> Void) {
        let queue = DispatchQueue(label: "toystore.start-interruption")
        for number in [SIGTERM, SIGINT] {
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler { @Sendable in
                stop()
                queue.asyncAfter(deadline: .now() + Self.grace) { self.interrupt(log) }
            }
            source.activate()
            sources.withLock { $0.append(source) }
        }
    }

    /// Leaves signals to the node from now on: it has started, or has given up.
    func end() {
        isOver.store(true, ordering: .sequentiallyConsistent)
        sources.withLock { $0.forEach { $0.cancel() } }
    }

    private func interrupt(_ log: NodeLog) {
        guard !isOver.load(ordering: .sequentiallyConsistent) else { return }
        log.logger.notice("stopped during the start; the next start begins again")
        log.end()
        _exit(0)
    }
}
