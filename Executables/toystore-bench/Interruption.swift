import Dispatch
import Glibc
import Synchronization

/// Handles Ctrl-C and SIGTERM: the first signal ends the measurement normally, the second ends the process.
final class Interruption {
    private let sources: [any DispatchSourceSignal]
    private let happened: Happened

    private final class Happened: Sendable {
        let flag = Atomic(false)
        let action: Mutex<@Sendable () -> Void> = Mutex({})
    }

    private static let signals = [SIGINT, SIGTERM]

    init() {
        let happened = Happened()
        self.happened = happened
        sources = Self.signals.map { number in
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler { @Sendable in
                happened.flag.store(true, ordering: .relaxed)
                signal(number, SIG_DFL)
                happened.action.withLock { $0 }()
            }
            source.activate()
            return source
        }
    }

    var hasHappened: Bool { happened.flag.load(ordering: .relaxed) }

    /// Sets what the first signal does, unless that has come already.
    func perform(_ action: @escaping @Sendable () -> Void) { happened.action.withLock { $0 = action } }

    func end() {
        for (source, number) in zip(sources, Self.signals) {
            source.cancel()
            signal(number, SIG_DFL)
        }
    }
}
