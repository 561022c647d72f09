import NIOCore
import Synchronization

/// Limits the requests and bytes in flight to one node. Further requests are queued, first in, first out.
final class Turnstile: Sendable {
    /// Why a request was not admitted.
    enum Refusal: Error {
        /// Its time limit passed while it was queued, or the queue was full.
        case busy
        case cancelled
    }

    private typealias Waiter = CheckedContinuation<Refusal?, Never>

    private struct State {
        var requestCount = 0
        var byteCount = 0
        var waiters: [UInt64: (waiter: Waiter, byteCount: Int, position: UInt64)] = [:]
        var nextNumber: UInt64 = 0
        /// The numbers of queued requests, by their positions in the queue. Positions of
        /// abandoned requests are missing.
        var numbers: [UInt64: UInt64] = [:]
        var firstPosition: UInt64 = 0
        var nextPosition: UInt64 = 0
    }

    private let requestLimit: Int
    private let byteLimit: Int
    private let waitingLimit: Int
    private let eventLoop: any EventLoop
    private let state = Mutex(State())

    /// Admits at most `requestLimit` requests at a time, with at most `byteLimit` bytes in total. A request that is
    /// larger than `byteLimit` is admitted alone.
    init(requestLimit: Int, byteLimit: Int, waitingLimit: Int, on eventLoop: any EventLoop) {
        self.requestLimit = requestLimit
        self.byteLimit = byteLimit
        self.waitingLimit = waitingLimit
        self.eventLoop = eventLoop
    }

    /// The number of queued requests.
    var waitingCount: Int { state.withLock { $0.waiters.count } }

    /// Whether no request is in flight.
    var isIdle: Bool { state.withLock { $0.requestCount == 0 } }

    /// Admits the request if it need not wait, and returns whether it did. If so, ``leave(byteCount:)`` must follow.
    func enterIfFree(byteCount: Int) -> Bool {
        state.withLock { $0.waiters.isEmpty && reserve(byteCount, in: &$0) }
    }

    /// Waits until the request is admitted. Then ``leave(byteCount:)`` must follow.
    func enter(byteCount: Int, within limit: Duration) async throws(Refusal) {
        let number = state.withLock { state in
            state.nextNumber += 1
            return state.nextNumber
        }
        let refusal: Refusal? = await withTaskCancellationHandler {
            var timer: Scheduled<Void>?
            defer { timer?.cancel() }
            return await withCheckedContinuation { (waiter: Waiter) in
                wait(waiter, as: number, byteCount: byteCount)
                // Scheduled after the request is queued, because a timer that fires before that
                // would find nothing to end.
                timer = eventLoop.scheduleTask(in: TimeAmount(limit)) { self.reject(number, .busy) }
                // A cancellation before this point found nothing to end either.
                if Task.isCancelled {
                    reject(number, .cancelled)
                }
            }
        } onCancel: {
            reject(number, .cancelled)
        }
        if let refusal { throw refusal }
    }

    /// Ends an admitted request, and admits the next ones.
    func leave(byteCount: Int) {
        let admitted = state.withLock { state in
            state.requestCount -= 1
            state.byteCount -= byteCount
            return admitWaiting(in: &state)
        }
        for waiter in admitted {
            waiter.resume(returning: nil)
        }
    }

    private func wait(_ waiter: Waiter, as number: UInt64, byteCount: Int) {
        let admitted = state.withLock { state -> [Waiter]? in
            guard state.waiters.count < waitingLimit else { return nil }
            state.waiters[number] = (waiter, byteCount, state.nextPosition)
            state.numbers[state.nextPosition] = number
            state.nextPosition += 1
            // There may be room by now.
            return admitWaiting(in: &state)
        }
        guard let admitted else { return waiter.resume(returning: .busy) }
        for waiter in admitted {
            waiter.resume(returning: nil)
        }
    }

    /// Removes a request from the queue and fails it, unless it has been admitted or removed already.
    private func reject(_ number: UInt64, _ refusal: Refusal) {
        let (rejected, admitted) = state.withLock { state in
            let rejected = state.waiters.removeValue(forKey: number)
            if let rejected {
                state.numbers[rejected.position] = nil
            }
            // Smaller requests may have waited behind a large one.
            return (rejected, admitWaiting(in: &state))
        }
        rejected?.waiter.resume(returning: refusal)
        for waiter in admitted {
            waiter.resume(returning: nil)
        }
    }

    private func reserve(_ byteCount: Int, in state: inout State) -> Bool {
        guard state.requestCount < requestLimit,
            state.requestCount == 0 || state.byteCount + byteCount <= byteLimit
        else { return false }
        state.requestCount += 1
        state.byteCount += byteCount
        return true
    }

    private func admitWaiting(in state: inout State) -> [Waiter] {
        var admitted: [Waiter] = []
        while state.firstPosition < state.nextPosition {
            if let number = state.numbers[state.firstPosition], let (waiter, byteCount, _) = state.waiters[number] {
                guard reserve(byteCount, in: &state) else { break }
                state.waiters[number] = nil
                state.numbers[state.firstPosition] = nil
                admitted.append(waiter)
            }
            state.firstPosition += 1
        }
        return admitted
    }
}
