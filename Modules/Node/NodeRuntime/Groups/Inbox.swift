import NIOCore
import Synchronization

/// What any thread has left for a driver, which handles all of it in one turn on its event loop, in order.
final class Inbox<Input: Sendable>: Sendable {
    private let eventLoop: any EventLoop
    /// `nil` once it is closed.
    private let inputs: Mutex<[Input]?> = Mutex([])

    init(on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
    }

    /// Adds an input, and schedules the turn if it is the first. Returns `false` if the inbox is closed.
    @discardableResult
    func post(_ input: Input, turn: @escaping @Sendable () -> Void) -> Bool {
        inputs.withLock { inputs in
            // Under the lock, because the event loop may end as soon as the inbox is closed.
            if inputs?.isEmpty == true { eventLoop.execute(turn) }
            return inputs?.append(input) != nil
        }
    }

    func takeAll() -> [Input] {
        eventLoop.assertInEventLoop()
        return inputs.withLock { inputs in
            guard let taken = inputs else { return [] }
            inputs = []
            return taken
        }
    }

    /// Refuses further inputs, and returns those that were not taken.
    func close() -> [Input] { inputs.withLock { $0.take() } ?? [] }
}
