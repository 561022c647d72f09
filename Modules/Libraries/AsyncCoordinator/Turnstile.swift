import Synchronization

/// Admits work in the order of its arrival, while the weight of the admitted work stays within a limit. Work that
/// exceeds the limit is admitted alone.
final class Turnstile: Sendable {
    /// A place in the queue. Its holder has to call ``Turnstile/leave(_:)``.
    struct Ticket: Sendable {
        fileprivate let number: UInt64
        fileprivate let admission: AsyncStream<Void>

        /// Returns `true` once the work is admitted, or `false` if it was withdrawn or its task cancelled.
        func awaitTurn() async -> Bool { await admission.first { true } != nil }
    }

    private struct Waiter {
        let number: UInt64
        let weight: Int
        let admission: AsyncStream<Void>.Continuation
    }

    private struct State {
        var waiters: [Waiter] = []
        var weights: [UInt64: Int] = [:]
        var load: Int = 0
        var lastNumber: UInt64 = 0
    }

    private let limit: Int
    private let state: Mutex<State> = Mutex(State())

    init(limit: Int) {
        self.limit = limit
    }

    var isIdle: Bool { state.withLock { $0.weights.isEmpty && $0.waiters.isEmpty } }

    func join(weight: Int) -> Ticket {
        let (stream, admission) = AsyncStream<Void>.makeStream()
        return change { state in
            state.lastNumber += 1
            state.waiters.append(Waiter(number: state.lastNumber, weight: weight, admission: admission))
            return Ticket(number: state.lastNumber, admission: stream)
        }
    }

    /// Gives up a place in the queue. Work that is admitted stays so.
    func withdraw(_ ticket: Ticket) {
        change { state in
            guard let index = state.waiters.firstIndex(where: { $0.number == ticket.number }) else { return }
            state.waiters.remove(at: index).admission.finish()
        }
    }

    func leave(_ ticket: Ticket) {
        withdraw(ticket)
        change { $0.load -= $0.weights.removeValue(forKey: ticket.number) ?? 0 }
    }

    /// Changes the state, and admits those that fit then.
    private func change<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        state.withLock { state in
            let value: Value = body(&state)
            while let next = state.waiters.first, state.weights.isEmpty || state.load + next.weight <= limit {
                state.waiters.removeFirst()
                state.weights[next.number] = next.weight
                state.load += next.weight
                next.admission.yield()
            }
            return value
        }
    }
}
