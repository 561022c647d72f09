import Gossip
import StateMachines
import Synchronization

/// The latest events of a member, which each reader takes at its own pace.
final class EventLog: Sendable {
    /// The number of the next event of one reader.
    private final class Cursor: Sendable {
        let number: Atomic<Int>

        init(at number: Int) {
            self.number = Atomic(number)
        }
    }

    private struct State {
        var events: [GossipObservation] = []
        /// The number of the first of these.
        var first: Int = 0
        /// The number of the first event that no reader has taken.
        var untaken: Int = 0
        var isFinished: Bool = false
        var waiting: [Int: AsyncStream<Never>.Continuation] = [:]
    }

    private static let limit: Int = 1024

    private let state: Mutex<State> = Mutex(State())
    private let waitCount: Atomic<Int> = Atomic(0)

    func append(_ event: GossipObservation) {
        change { state in
            state.events.append(event)
            guard state.events.count > Self.limit else { return }
            state.events.removeFirst()
            state.first += 1
        }
    }

    func finish() { change { $0.isFinished = true } }

    func makeStream() -> AsyncStream<GossipObservation> {
        let cursor: Cursor = Cursor(at: state.withLock { $0.untaken })
        return AsyncStream { await self.next(at: cursor) }
    }

    private func change(_ body: (inout State) -> Void) {
        let waiting: [Int: AsyncStream<Never>.Continuation] = state.withLock { state in
            body(&state)
            return exchange(&state.waiting, with: [:])
        }
        for reader in waiting.values { reader.finish() }
    }

    private func next(at cursor: Cursor) async -> GossipObservation? {
        let wait: Int = waitCount.add(1, ordering: .relaxed).newValue
        while !Task.isCancelled {
            let (change, signal) = AsyncStream<Never>.makeStream()
            let (event, isFinished): (GossipObservation?, Bool) = state.withLock { state in
                let number: Int = max(cursor.number.load(ordering: .relaxed), state.first)
                guard number < state.first + state.events.count else {
                    if !state.isFinished { state.waiting[wait] = signal }
                    return (nil, state.isFinished)
                }
                cursor.number.store(number + 1, ordering: .relaxed)
                state.untaken = max(state.untaken, number + 1)
                return (state.events[number - state.first], false)
            }
            if event != nil || isFinished { return event }
            for await _ in change {}
            state.withLock { $0.waiting[wait] = nil }
        }
        return nil
    }
}
