import LoadControl
import NIOCore
import NodeControl
import StateMachines
import Synchronization

/// Drives the one `AdmissionQueue` of a node. Thread-safe: a request takes its lock when it arrives and when it is
/// answered, and an event loop at the end of each turn.
package final class Traffic: Sendable {
    /// Receives what becomes of a demand, and the nanoseconds that it has waited.
    typealias Verdict = @Sendable (AdmissionQueue.Effect, Int64) -> Void

    private struct Waiter {
        let line: WaitingLine
        let verdict: Verdict
    }

    private struct Delivery {
        let waiter: Waiter
        let effect: AdmissionQueue.Effect
        let waited: Int64
    }

    private struct State: Sendable {
        var queue: AdmissionQueue
        var effects: [AdmissionQueue.Effect] = []
        var waiters: [UInt64: Waiter] = [:]
        var isTicking: Bool = false
        var waitedNanoseconds: Int64 = 0
        /// The tickets in service that lose their room at some time, if others wait.
        var leases: [UInt64: (ticket: Ticket, end: Instant)] = [:]

        mutating func endLeases(at now: Instant) {
            for (number, lease) in leases where lease.end <= now {
                leases[number] = nil
                queue.leave(lease.ticket, valueBytes: 0, at: now)
            }
        }
    }

    private static let leaseTime: Duration = .milliseconds(250)

    /// The timeout of requests that do not specify one, in nanoseconds.
    let timeout: Int64
    /// Is told of each refusal. It gets `nil` for a database or a table, whose interface counts the refusal.
    let observer: @Sendable (AnsweredRequest?) -> Void
    private let timerLoop: any EventLoop
    private let state: Mutex<State>
    private let closed: Atomic<Bool> = Atomic(false)

    package init(
        _ queue: AdmissionQueue, timeout: Int64, timerOn eventLoop: any EventLoop,
        observer: @escaping @Sendable (AnsweredRequest?) -> Void
    ) {
        state = Mutex(State(queue: queue))
        self.timeout = timeout
        timerLoop = eventLoop
        self.observer = observer
    }

    /// Returns figures of the queue.
    package func read<Figures: Sendable>(_ figures: (AdmissionQueue) -> Figures) -> Figures {
        state.withLock { figures($0.queue) }
    }

    /// The time that all requests have waited so far.
    package var waitedNanoseconds: Int64 { state.withLock { $0.waitedNanoseconds } }

    var isClosed: Bool { closed.load(ordering: .relaxed) }

    /// Refuses all that waits, and all later demands.
    func close() {
        change { state in
            closed.store(true, ordering: .relaxed)
            for waiter in state.waiters.values { state.queue.close(waiter.line.id, into: &state.effects) }
        }
    }

    /// Notes that a thread has ended a turn, and returns whether the node has too much work.
    @discardableResult
    package func end(_ turn: Turn, lasting nanoseconds: Int64) -> Bool {
        let now: Instant = now
        var isCongested: Bool = false
        change { state in
            state.queue.end(turn, lasting: nanoseconds, at: now, into: &state.effects)
            isCongested = state.queue.isCongested
        }
        return isCongested
    }

    private var now: Instant { Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }

    func open() -> SlotID {
        state.withLock { $0.queue.open() }
    }

    func close(_ id: SlotID) {
        change { $0.queue.close(id, into: &$0.effects) }
    }

    /// Decides about a demand. If it has to wait, `verdict` is created, and later called on the line's event loop.
    func enter(_ demand: Demand, in line: WaitingLine, verdict: () -> Verdict) -> AdmissionQueue.Decision {
        let now: Instant = now
        return state.withLock { state in
            guard !isClosed else { return .refuse }
            let decision: AdmissionQueue.Decision = state.queue.enter(demand, from: line.id, at: now)
            if case .wait(let ticket, let hasShare) = decision {
                state.waiters[ticket.number] = Waiter(line: line, verdict: verdict())
                line.isFull = hasShare
            }
            line.seriesLimit = state.queue.seriesLimit(of: line.id)
            keepTicking(&state)
            return decision
        }
    }

    func lease(_ ticket: Ticket) {
        let end = now.advanced(by: Self.leaseTime)
        state.withLock { $0.leases[ticket.number] = (ticket, end) }
    }

    /// Gives back the room of some requests of a ticket. `valueBytes` is the size of what the last one has read.
    func leave(_ ticket: Ticket, isLeased: Bool = false, count: Int = 1, valueBytes: Int) {
        let now: Instant = now
        state.withLock { state in
            if isLeased, state.leases.removeValue(forKey: ticket.number) == nil { return }
            for _ in 0..<count { state.queue.leave(ticket, valueBytes: valueBytes, at: now) }
        }
    }

    private func keepTicking(_ state: inout State) {
        guard !state.isTicking, state.queue.needsTicks, !isClosed else { return }
        state.isTicking = true
        timerLoop.scheduleTask(in: TimeAmount(AdmissionQueue.tickInterval)) {
            let now: Instant = self.now
            self.change { state in
                state.isTicking = false
                state.endLeases(at: now)
                state.queue.tick(at: now, into: &state.effects)
                self.keepTicking(&state)
            }
        }
    }

    /// Changes the queue, and carries out its effects after the lock is released.
    private func change(_ body: (inout State) -> Void) {
        var rest: [Delivery] = state.withLock { state in
            body(&state)
            return state.effects.isEmpty ? [] : takeDeliveries(&state)
        }
        // One switch of threads for each event loop.
        while let first = rest.first {
            let loop: (any EventLoop)? = first.waiter.line.eventLoop
            let own: [Delivery] = rest.filter { $0.waiter.line.eventLoop === loop }
            rest.removeAll { $0.waiter.line.eventLoop === loop }
            let deliver: @Sendable () -> Void = { for one in own { one.waiter.verdict(one.effect, one.waited) } }
            if let loop { loop.execute(deliver) } else { deliver() }
        }
    }

    private func takeDeliveries(_ state: inout State) -> [Delivery] {
        let now: Instant = now
        defer { state.effects.removeAll(keepingCapacity: true) }
        return state.effects.compactMap { effect in
            guard let waiter = state.waiters.removeValue(forKey: effect.ticket.number) else { return nil }
            let waited: Int64 = effect.ticket.arrival.nanoseconds(to: now)
            waiter.line.isFull = false
            waiter.line.seriesLimit = state.queue.seriesLimit(of: waiter.line.id)
            state.waitedNanoseconds &+= waited * Int64(effect.ticket.count)
            return Delivery(waiter: waiter, effect: effect, waited: waited)
        }
    }
}
