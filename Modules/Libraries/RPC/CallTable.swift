import ConnectionAdmission
import NIOCore
import RPCFraming
import StateMachines
import Synchronization

/// One call in flight, shared by the calling task and the event loop.
///
/// The lock orders a cancellation, which may come on any thread, against the start of the call on the loop.
final class Call: Sendable {
    enum State {
        case new
        case waiting(SlotID)
        case cancelledBeforeStart
    }

    let state = Mutex(State.new)
}

/// The calls in flight on one connection, on its event loop.
///
/// A request ID is a slot of the table with its generation, so that a late reply to an abandoned call is not taken for
/// the reply to the call that uses the slot now.
final class CallTable: RPCConnectionDelegate {
    typealias Waiter = CheckedContinuation<Result<Frame, RPCFailure>, Never>

    private let eventLoop: any EventLoop
    private var waiters: SlotTable<Waiter>
    /// The current slot at each index, since a deadline has only the index.
    private var slots: [SlotID] = []
    private var deadlines = DeadlineQueue()
    private var timer: (deadline: Instant, scheduled: Scheduled<Void>)?
    private var connection: RPCConnection?
    private var closeReason: ConnectionCloseReason?
    private var flushIsDue = false
    /// Whether the remote end has said that it acts on none of this client's calls that it has not answered.
    private var hasFarewell: Bool = false
    private var opening: EventLoopPromise<Void>?
    private var closing: [EventLoopPromise<Void>] = []

    init(on eventLoop: any EventLoop, callLimit: Int, opening: EventLoopPromise<Void>) {
        self.eventLoop = eventLoop
        self.opening = opening
        waiters = SlotTable(capacity: callLimit)
    }

    func use(_ connection: RPCConnection) {
        self.connection = connection
    }

    /// Sends the request, and keeps the waiter until the reply, the deadline, a cancellation or
    /// the end of the connection.
    func begin(_ call: Call, kind: FrameKind, payload: ByteBuffer, deadline: Instant, _ waiter: Waiter) {
        guard let connection, closeReason == nil else {
            waiter.resume(returning: .failure(.notConnected(closeReason ?? .closedHere)))
            return
        }
        guard deadline > now else {
            waiter.resume(returning: .failure(.deadlineExceeded))
            return
        }
        guard let slot = waiters.insert(waiter) else {
            waiter.resume(returning: .failure(.busy))
            return
        }
        let isCancelled = call.state.withLock { state in
            if case .cancelledBeforeStart = state { return true }
            state = .waiting(slot)
            return false
        }
        guard !isCancelled else {
            finish(slot, .failure(.cancelled))
            return
        }
        sendTimeLimit(of: slot, milliseconds: UInt64(max(now.nanoseconds(to: deadline), 0) / 1_000_000) + 1)
        switch connection.send(kind: kind, requestID: slot.rawValue, payload: payload) {
        case .queued:
            setDeadline(deadline, of: slot)
            flushSoon()
        case .busy:
            finish(slot, .failure(.busy))
        case .tooLarge(let limit):
            finish(slot, .failure(.tooLarge(limit: limit)))
        case .closed:
            finish(slot, .failure(.notConnected(connection.closeReason ?? .closedByRemote)))
        }
    }

    func cancel(_ slot: SlotID) {
        abandon(slot, .cancelled)
    }

    /// Gives up a connection that is still being opened.
    func cancelOpening() {
        guard let opening = opening.take() else { return }
        opening.fail(ConnectionCloseReason.closedHere)
        connection?.close()
    }

    /// Closes the connection; `promise` succeeds when it has ended.
    func close(_ promise: EventLoopPromise<Void>) {
        if closeReason != nil {
            promise.succeed()
        } else {
            closing.append(promise)
            connection?.close()
        }
    }

    /// Ends a call that was sent, and lets an ``RPCServer`` cancel its handler.
    private func abandon(_ slot: SlotID, _ failure: RPCFailure) {
        if waiters[slot] != nil { sendTimeLimit(of: slot, milliseconds: 0) }
        finish(slot, .failure(failure))
    }

    private func sendTimeLimit(of slot: SlotID, milliseconds: UInt64) {
        guard let connection, connection.remote?.features.contains(.timeLimits) == true else { return }
        // If the queue has no room for this, the call is refused too, or it ends by its first limit.
        _ = connection.send(kind: .timeLimit, requestID: slot.rawValue) { $0.writeInteger(milliseconds) }
        flushSoon()
    }

    /// Resumes the waiter with its result. If the slot is gone, this is a late reply, which is dropped.
    private func finish(_ slot: SlotID, _ result: Result<Frame, RPCFailure>) {
        guard let waiter = waiters.remove(slot) else { return }
        deadlines.remove(slot.index)
        waiter.resume(returning: result)
    }

    private var now: Instant {
        Instant(eventLoop.now)
    }

    /// Flushes once for all calls that begin in the same turn of the loop.
    private func flushSoon() {
        guard !flushIsDue else { return }
        flushIsDue = true
        eventLoop.assumeIsolated().execute {
            self.flushIsDue = false
            self.connection?.flush()
        }
    }

    private func setDeadline(_ deadline: Instant, of slot: SlotID) {
        // The table hands out new indexes in order.
        if Int(slot.index) == slots.count {
            slots.append(slot)
        } else {
            slots[Int(slot.index)] = slot
        }
        deadlines.set(deadline, for: slot.index)
        armTimer()
    }

    private func armTimer() {
        guard let earliest = deadlines.earliest else { return }
        if let timer {
            guard earliest < timer.deadline else { return }
            timer.scheduled.cancel()
        }
        // Limited, so that the loop's clock cannot overflow.
        let delay = TimeAmount.nanoseconds(max(0, min(now.nanoseconds(to: earliest), Int64.max / 4)))
        let scheduled = eventLoop.assumeIsolated().scheduleTask(in: delay) { self.expire() }
        timer = (earliest, scheduled)
    }

    private func expire() {
        timer = nil
        let now = now
        while let index = deadlines.popExpired(at: now) {
            abandon(slots[Int(index)], .deadlineExceeded)
        }
        armTimer()
    }

    // MARK: RPCConnectionDelegate

    func connectionOpened(_ connection: RPCConnection) {
        opening?.succeed()
        opening = nil
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        guard frame.flags.contains(.reply) else { return }
        if frame.requestID == FrameHeader.farewellID { hasFarewell = true }
        finish(SlotID(rawValue: frame.requestID), .success(frame))
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        closeReason = reason
        self.connection = nil
        timer?.scheduled.cancel()
        timer = nil
        opening?.fail(reason)
        opening = nil
        for slot in waiters.ids {
            finish(slot, .failure(hasFarewell ? .notConnected(reason) : .connectionLost(reason)))
        }
        for promise in closing {
            promise.succeed()
        }
        closing = []
    }
}
