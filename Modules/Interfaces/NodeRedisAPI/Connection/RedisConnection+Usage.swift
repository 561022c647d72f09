import ConnectionAdmission
import NIOCore
import NodeControl
import RedisCommands
import StateMachines
import Synchronization

// What a connection takes from the budgets that all share, and for how long it may do so.
extension RedisConnection {
    struct Usage {
        /// The connection's part of ``RedisAPI/inputBytes``.
        fileprivate var inputBytes = 0
        /// Since when the connection waits for the current command, or is idle.
        fileprivate var since = NIODeadline.uptimeNanoseconds(0)
        /// Whether the client has sent too far ahead of reading, and has one more period to read its replies.
        fileprivate var hasOverrun = false
        fileprivate var timer: Scheduled<Void>?
    }

    func beginUsage() {
        usage.since = context?.eventLoop.now ?? usage.since
        armTimer()
    }

    func endUsage() {
        usage.timer?.cancel()
        api.inputBytes.subtract(usage.inputBytes, ordering: .relaxed)
        account.close()
        usage = Usage()
    }

    /// Protects the connection from being displaced. Returns `false` if it has just lost its place.
    func becomeBusy() -> Bool {
        if account.isIdle || isListening { usage.since = context?.eventLoop.now ?? usage.since }
        return account.becomeBusy()
    }

    /// Whether the client only waits for messages. It may do so for ever, and keeps its place.
    private var isListening: Bool { session.subscriber != nil && parser.byteCount == 0 }

    /// Brings the budgets up to date with what the connection holds.
    func updateUsage(hasAcceptedCommand: Bool, at now: NIODeadline) {
        guard context != nil else { return }
        chargeInput()
        chargeReplies()
        guard !account.isIdle else { return }
        if pipeline.isEmpty, parser.byteCount == 0, !output.stall.isBehind, session.subscriber == nil {
            account.becomeIdle(at: .init(now))
        }
        if account.isIdle || hasAcceptedCommand || !needsInput {
            usage.since = now
        }
    }

    /// Charges what has grown much within a turn, before other connections take more of the same budget.
    func chargeLargeAmounts() {
        guard context != nil else { return }
        if pipeline.requestBytes > Self.inputAllowance { chargeInput() }
        if pipeline.replyBytes > ReplyBudget.smallValueBytes { chargeReplies() }
    }

    /// Returns the error for a command whose operations do not fit into the budget. They can take a hundred times the
    /// bytes of their keys.
    func refusal(ofOperationsOf byteCount: Int, forCommandOf size: Int) -> Reply? {
        guard byteCount > Self.inputAllowance else { return nil }
        let limit = api.connectionLimits.inputBytes
        guard size + byteCount <= limit else {
            return Reply(
                .refused,
                "a command of \(size) bytes would take \(size + byteCount) bytes of memory, and the limit is \(limit): "
                    + "send smaller values, or fewer keys or elements at a time")
        }
        // The budget has the bytes of the command already, unless they have arrived in this turn.
        let own = min(inputByteCount + size + byteCount, api.connectionLimits.countedInputBytes)
        let total = api.inputBytes.load(ordering: .relaxed) - usage.inputBytes + own
        return total <= api.configuration.inputByteLimit
            ? nil : Reply(.tryAgain, "the commands of all clients take too much memory")
    }

    private var inputByteCount: Int { parser.byteCount + pipeline.requestBytes + session.transaction.byteCount }

    private func chargeInput() {
        let bytes = max(inputByteCount - Self.inputAllowance, 0)
        let limit = api.connectionLimits.inputBytes
        let growth = min(bytes, api.connectionLimits.countedInputBytes) - usage.inputBytes
        guard growth != 0 || bytes > limit else { return }
        usage.inputBytes += growth
        let total = api.inputBytes.add(growth, ordering: .relaxed).newValue
        if bytes > limit || growth > 0 && total > api.configuration.inputByteLimit, phase == .open {
            api.observer?(.dropped(.memory))
            fail(
                with: bytes > limit
                    ? Reply(
                        .refused, "the commands of this connection take more than \(limit) bytes: send smaller ones")
                    : Reply(.tryAgain, "the commands of all clients take too much memory; connect again later"))
        }
    }

    private func chargeReplies() {
        // Asking the channel takes time, and below its high watermark it holds little.
        let wasBehind = output.stall.isBehind
        let mayBeBehind = wasBehind || !isWritable || output.writingBytes > 0 || phase == .closing
        let buffered = mayBeBehind ? context?.channel.bufferedByteCount ?? 0 : 0
        let unread = max(buffered, output.writingBytes) + pipeline.replyBytes
        account.setUnread(min(unread, api.connectionLimits.countedReplyBytes))
        // The turn may have begun long before this connection has written.
        if mayBeBehind, let now = context?.eventLoop.now { output.stall.observe(buffered: buffered, at: now) }
        if output.stall.isBehind, !wasBehind { armTimer() }
    }

    /// Starts the one timer for all timeouts. It checks the time periodically, so that a command needs no timer.
    private func armTimer() {
        let limits = api.configuration
        var period = output.stall.isBehind ? .seconds(1) : min(limits.idleTimeout, limits.commandTimeout) / 4
        if limits.reconnectsInOutage { period = min(period, .seconds(5)) }
        usage.timer?.cancel()
        usage.timer = context?.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(period)) { self.checkTime() }
    }

    private func checkTime() {
        usage.timer = nil
        guard let now = context?.eventLoop.now else { return }
        updateUsage(hasAcceptedCommand: false, at: now)
        guard let channel = context?.channel else { return }
        guard !waitsInVain else { return close() }
        guard isOverdue(channel, at: now) else { return armTimer() }
        if !usage.hasOverrun { api.observer?(.dropped(.timeout)) }
        guard phase == .open, output.stall.isBehind, parser.byteCount >= api.configuration.commandByteLimit else {
            return close()
        }
        // The client is blocked in sending. Once the rest is discarded, it can read which commands were executed.
        let reason =
            "more than \(api.configuration.commandByteLimit) bytes of a pipeline were sent before its replies were "
            + "read, so the rest of it was not executed: send smaller pipelines"
        api.configuration.warn("a Redis connection is closed: \(reason)")
        usage.hasOverrun = true
        output.stall.restart(at: now)
        fail(with: Reply(.refused, reason))
        armTimer()
    }

    /// Whether the client would wait here for ever, while another node has its jobs or messages.
    private var waitsInVain: Bool {
        api.configuration.reconnectsInOutage && (isListening || databaseLine?.isBlocked == true) && api.isCutOff
    }

    /// Returns whether the client has kept the connection waiting for too long.
    private func isOverdue(_ channel: any Channel, at now: NIODeadline) -> Bool {
        let limits = api.configuration
        if output.stall.isBehind {
            // A worker reads its messages between two jobs. Its mailbox limits their memory.
            let mayPause = limits.isAtomic && phase == .open && isListening && !api.waitingMessages.arePressing
            return output.stall.hasStalled(
                channel, timeout: mayPause ? limits.idleTimeout : limits.stallTimeout,
                pressedTimeout: limits.pressedStallTimeout,
                among: account.unreadAnswers)
        }
        guard pipeline.isEmpty, !isListening else { return false }
        return now >= usage.since + TimeAmount(account.isIdle ? limits.idleTimeout : limits.commandTimeout)
    }
}
