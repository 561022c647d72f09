import ConnectionAdmission
import DequeModule
import KeyQueries
import NIOCore
import Synchronization

/// The messages that one subscriber's connection has not written yet. They count in a budget of all mailboxes.
/// Thread-safe.
///
/// It never makes a publisher wait. If it overflows, it discards everything, and the connection has to end.
final class Mailbox: Sendable, Hashable {
    struct Delivery: Sendable {
        /// The memory that it takes besides its message, in bytes.
        static let overhead: Int = 128

        let shared: SharedMessage
        /// The pattern that has matched, or `nil` for a subscription to the channel itself.
        let pattern: ByteBuffer?

        /// About the bytes that the connection writes for it.
        var byteCount: Int { Self.overhead + shared.message.byteCount + (pattern?.readableBytes ?? 0) }
    }

    private struct State {
        var deliveries: Deque<Delivery> = []
        var byteCount: Int = 0
        var isClosed: Bool = false
    }

    /// The bytes that a mailbox may hold even if the budget is used up.
    static let allowance: Int = 16 << 10

    private let state: Mutex<State> = Mutex(State())
    private let byteLimit: Int
    private let budget: UnreadAnswers
    private let wake: @Sendable () -> Void

    /// Creates a mailbox that calls `wake`, on any thread, when it ceases to be empty and when it overflows.
    init(byteLimit: Int, within budget: UnreadAnswers, wake: @escaping @Sendable () -> Void) {
        self.byteLimit = byteLimit
        self.budget = budget
        self.wake = wake
    }

    /// Whether it has overflowed, or was closed.
    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Adds a message. Returns `false` if the subscriber will not get it.
    func add(_ delivery: Delivery) -> Bool {
        let (isAdded, wakes): (Bool, Bool) = state.withLock { state in
            guard !state.isClosed else { return (false, false) }
            guard state.byteCount + delivery.byteCount <= (delivery.shared.hadRoom ? byteLimit : Self.allowance) else {
                close(&state)
                return (false, true)
            }
            state.deliveries.append(delivery)
            state.byteCount += delivery.byteCount
            budget.change(by: Delivery.overhead)
            return (true, state.deliveries.count == 1)
        }
        if wakes { wake() }
        return isAdded
    }

    /// The size of the oldest message, or 0 if there is none.
    var nextByteCount: Int { state.withLock { $0.deliveries.first?.byteCount ?? 0 } }

    /// Removes the oldest message.
    func next() -> Delivery? {
        state.withLock { state in
            guard let delivery = state.deliveries.popFirst() else { return nil }
            state.byteCount -= delivery.byteCount
            budget.change(by: -Delivery.overhead)
            // The room that a burst has needed is not in any budget.
            if state.deliveries.isEmpty { state.deliveries = [] }
            return delivery
        }
    }

    func close() {
        state.withLock { close(&$0) }
    }

    private func close(_ state: inout State) {
        budget.change(by: -state.deliveries.count * Delivery.overhead)
        state = State(isClosed: true)
    }

    static func == (left: Mailbox, right: Mailbox) -> Bool { left === right }

    func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
