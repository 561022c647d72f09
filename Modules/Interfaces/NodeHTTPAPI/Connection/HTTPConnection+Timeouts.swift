import ConnectionAdmission
import NIOCore
import NodeCore

extension HTTPConnection {
    /// The size of a body that may stay in memory for as long as its response takes.
    private static let smallBodyBytes = 64 << 10
    private static let longDelay: Duration = .seconds(20)

    // MARK: - Clients that do not send

    /// Starts the one timer for all phases. It checks the time periodically, so that a request needs no timer.
    func armTimer() {
        let limits = api.configuration
        arm(after: min(limits.idleTimeout, limits.requestTimeout, limits.lingerTimeout))
    }

    /// Checks the time after a delay. A long one ends at the whole second before, so that an event loop wakes once for
    /// many quiet connections.
    func arm(after delay: Duration) {
        guard let context else { return }
        var deadline: UInt64 = (context.eventLoop.now + TimeAmount(delay)).uptimeNanoseconds
        if delay >= Self.longDelay { deadline -= deadline % 1_000_000_000 }
        timer = context.eventLoop.assumeIsolated().scheduleTask(deadline: .uptimeNanoseconds(deadline)) {
            self.checkTime()
        }
    }

    private func checkTime() {
        let limits = api.configuration
        let shortest = min(limits.idleTimeout, limits.requestTimeout, limits.lingerTimeout)
        let (timeout, reason): (Duration, HTTPCloseReason)
        switch phase {
        case .between where currentRequest.isWhole: (timeout, reason) = (limits.idleTimeout, .idle)
        case .between, .receiving: (timeout, reason) = (limits.requestTimeout, .slowRequest)
        case .lingering: (timeout, reason) = (limits.lingerTimeout, .finished)
        case .streaming: return changeStream == nil ? keepStreamAlive() : keepChangeStreamAlive()
        case .serving where currentRequest.isWaiting:
            // The node ends the wait, and the timer is armed again then.
            timer = nil
            return
        case .serving where currentRequest.heldBytes > Self.smallBodyBytes:
            // A batch proceeds at its client's pace, and its body counts towards the budget of all clients meanwhile.
            return expire(after: limits.requestTimeout * 2, because: .unreadResponse, checkingEvery: shortest)
        case .serving, .closed: return arm(after: shortest)
        }
        // A client that reads its responses is not idle; for one that does not there is another timer.
        guard !stall.isBehind else { return arm(after: shortest) }
        expire(after: timeout, because: reason, checkingEvery: shortest)
    }

    /// Closes the connection if its phase has lasted for `timeout`, and otherwise arms the timer.
    private func expire(after timeout: Duration, because reason: HTTPCloseReason, checkingEvery period: Duration) {
        guard let context else { return }
        let left = TimeAmount(timeout) - (context.eventLoop.now - since)
        guard left > .nanoseconds(0) else { return close(reason) }
        arm(after: min(period, .nanoseconds(left.nanoseconds)))
    }

    // MARK: - Clients that do not read

    /// Updates how much of the responses the channel still buffers, and charges it to the shared budget.
    func countUnread() {
        guard let context, stall.isBehind || !context.channel.isWritable else { return }
        account.setUnread(context.channel.bufferedByteCount)
        stall.observe(buffered: account.unreadByteCount, at: context.eventLoop.now)
        if stall.isBehind, stallTimer == nil {
            armStallTimer(context)
        }
    }

    private func armStallTimer(_ context: ChannelHandlerContext) {
        let limits = api.configuration
        let delay = min(limits.stallTimeout, limits.pressedStallTimeout, .seconds(1))
        stallTimer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { self.checkProgress() }
    }

    private func checkProgress() {
        guard let context else { return }
        countUnread()
        let (now, limits) = (context.eventLoop.now, api.configuration)
        if let deadline = stall.deadline(
            timeout: limits.stallTimeout, pressedTimeout: limits.pressedStallTimeout, among: api.answers)
        {
            return now < deadline ? armStallTimer(context) : close(.unreadResponse)
        }
        stallTimer = nil
        // A client that catches up now and then must not extend the time of its batch.
        if case .serving = phase { return }
        since = now
        settle()
    }
}
