import ConnectionAdmission
import NIOCore
import NodeCore
import StateMachines
import Synchronization

// What a connection takes from the budgets that all share, and for how long it may do so.
extension RedisConnection {
    struct Usage {
        /// Whether the connection counts as idle in the connection budget.
        fileprivate var isIdle = true
        /// The connection's part of ``RedisAPI/inputBytes``.
        fileprivate var inputBytes = 0
        /// The connection's part of the unread replies: those in the pipeline, and those in the channel.
        fileprivate var replyBytes = 0
        /// The bytes that were passed to the channel since it opened.
        var writtenBytes = 0
        /// How many of them the client had taken when it last made progress, and the time. `nil` unless it is behind.
        fileprivate var progress: (takenBytes: Int, time: NIODeadline)?
        /// Since when the connection waits for the current command, or is idle.
        fileprivate var since = NIODeadline.uptimeNanoseconds(0)
        /// Whether the client has sent too far ahead of reading, and has one more period to read its replies.
        fileprivate var hasOverrun = false
        fileprivate var timer: Scheduled<Void>?
    }

    /// Fewer bytes do not count as the progress of a client that is behind.
    private static let leastProgress = 4 << 10

    func beginUsage() {
        usage.since = context?.eventLoop.now ?? usage.since
        armTimer()
    }

    func endUsage() {
        usage.timer?.cancel()
        api.inputBytes.subtract(usage.inputBytes, ordering: .relaxed)
        api.connections.unreadAnswers.change(by: -usage.replyBytes)
        usage = Usage()
    }

    /// Protects the connection from being displaced. Returns `false` if it has just lost its place.
    func becomeBusy() -> Bool {
        guard usage.isIdle else { return true }
        guard place.becomeBusy() else { return false }
        usage.isIdle = false
        usage.since = context?.eventLoop.now ?? usage.since
        return true
    }

    /// Brings the budgets up to date with what the connection holds.
    func updateUsage(hasAcceptedCommand: Bool) {
        guard let context else { return }
        let now = context.eventLoop.now
        chargeInput()
        chargeReplies(of: context.channel, at: now)
        guard !usage.isIdle else { return }
        usage.isIdle = pipeline.isEmpty && parser.byteCount == 0 && usage.progress == nil
        if usage.isIdle {
            place.becomeIdle(at: .init(now))
        }
        if usage.isIdle || hasAcceptedCommand || !needsInput {
            usage.since = now
        }
    }

    private func chargeInput() {
        let bytes = max(parser.byteCount + pipeline.requestBytes - Self.inputAllowance, 0)
        let growth = bytes - usage.inputBytes
        guard growth != 0 else { return }
        usage.inputBytes = bytes
        let total = api.inputBytes.add(growth, ordering: .relaxed).newValue
        if growth > 0, total > api.configuration.inputByteLimit, phase == .open {
            api.observer?(.dropped(.memory))
            fail(with: "TRYAGAIN the commands of all clients take too much memory; connect again later")
        }
    }

    private func chargeReplies(of channel: any Channel, at now: NIODeadline) {
        // Asking the channel takes time, and below its high watermark it holds little.
        let mayBeBehind = !channel.isWritable || usage.progress != nil || phase == .closing
        let buffered = mayBeBehind ? (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 : 0
        let bytes = buffered + pipeline.replyBytes
        if bytes != usage.replyBytes {
            api.connections.unreadAnswers.change(by: bytes - usage.replyBytes)
            usage.replyBytes = bytes
        }
        guard buffered > 0 else { return usage.progress = nil }
        let (taken, last) = (usage.writtenBytes - buffered, usage.progress)
        if last.map({ taken - $0.takenBytes >= Self.leastProgress }) ?? true {
            usage.progress = (taken, now)
        }
        if last == nil { armTimer() }
    }

    /// Starts the one timer for all timeouts. It checks the time periodically, so that a command needs no timer.
    private func armTimer() {
        let limits = api.configuration
        let period = usage.progress == nil ? min(limits.idleTimeout, limits.commandTimeout) / 4 : .seconds(1)
        usage.timer?.cancel()
        usage.timer = context?.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(period)) { self.checkTime() }
    }

    private func checkTime() {
        usage.timer = nil
        updateUsage(hasAcceptedCommand: false)
        guard let now = context?.eventLoop.now else { return }
        guard let deadline, deadline <= now else { return armTimer() }
        if !usage.hasOverrun { api.observer?(.dropped(.timeout)) }
        guard phase == .open, usage.progress != nil, parser.byteCount >= api.configuration.commandByteLimit else {
            return close()
        }
        // The client is blocked in sending. Once the rest is discarded, it can read which commands were executed.
        let reason =
            "more than \(api.configuration.commandByteLimit) bytes of a pipeline were sent before its replies were "
            + "read, so the rest of it was not executed: send smaller pipelines"
        api.configuration.warn("a Redis connection is closed: \(reason)")
        usage.hasOverrun = true
        usage.progress?.time = now
        fail(with: "ERR \(reason)")
        armTimer()
    }

    /// The time at which the client has kept the connection waiting for too long; `nil` while it waits for the node.
    private var deadline: NIODeadline? {
        let limits = api.configuration
        if let progress = usage.progress {
            let isPressed = api.connections.unreadAnswers.arePressing
            return progress.time + TimeAmount(isPressed ? limits.pressedStallTimeout : limits.stallTimeout)
        }
        guard pipeline.isEmpty else { return nil }
        return usage.since + TimeAmount(usage.isIdle ? limits.idleTimeout : limits.commandTimeout)
    }
}
