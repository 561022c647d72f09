import ConnectionAdmission
import NIOCore

/// Keeps the account of a connection's client: charges its unread responses, and finds out if it has stopped reading.
final class ClientWatch {
    /// What has become of a client that was behind.
    enum Finding {
        case stalled
        case caughtUp
    }

    var account: ClientAccount
    var stall: StallWatch = StallWatch()
    private let server: HTTPServer
    /// Both are `nil` unless the connection is open.
    private var channel: (any Channel)?
    private var report: ((Finding) -> Void)?
    /// Runs while the client has responses to read.
    private var timer: Scheduled<Void>?

    init(_ account: ClientAccount, of server: HTTPServer) {
        self.account = account
        self.server = server
    }

    var isWritable: Bool { channel?.isWritable == true }

    func watch(_ channel: any Channel, report: @escaping (Finding) -> Void) {
        self.channel = channel
        self.report = report
    }

    /// Updates how much of the responses the channel still buffers, and charges it to the shared budget.
    func countUnread() {
        guard let channel, stall.isBehind || !channel.isWritable else { return }
        account.setUnread(channel.bufferedByteCount)
        stall.observe(buffered: account.unreadByteCount, at: channel.eventLoop.now)
        if stall.isBehind, timer == nil { armTimer(on: channel.eventLoop) }
    }

    func close() {
        (channel, report) = (nil, nil)
        timer.take()?.cancel()
        account.close()
    }

    private func armTimer(on eventLoop: any EventLoop) {
        let delay: Duration = min(server.limits.stallTimeout, server.limits.pressedStallTimeout, .seconds(1))
        timer = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { self.checkProgress() }
    }

    private func checkProgress() {
        guard let channel, let report else { return }
        countUnread()
        if stall.isBehind {
            let hasStalled = stall.hasStalled(
                channel, timeout: server.limits.stallTimeout, pressedTimeout: server.limits.pressedStallTimeout,
                among: account.unreadAnswers)
            return hasStalled ? report(.stalled) : armTimer(on: channel.eventLoop)
        }
        timer = nil
        report(.caughtUp)
    }
}
