import NIOCore
import Synchronization

/// The open channels of a server or a client, which it closes when it stops.
package final class OpenChannels: Sendable {
    /// `nil` once they are being closed.
    private let channels = Mutex<[ObjectIdentifier: any Channel]?>([:])

    package init() {}

    /// Adds a channel until it closes. Returns `false` if it is too late: then the caller has to close it.
    package func add(_ channel: any Channel) -> Bool {
        let identifier = ObjectIdentifier(channel)
        guard channels.withLock({ ($0?[identifier] = channel) != nil }) else { return false }
        channel.closeFuture.whenComplete { _ in self.channels.withLock { $0?[identifier] = nil } }
        return true
    }

    /// Sends each channel a `ChannelShouldQuiesceEvent`, closes those that are left after `grace`, and returns once all
    /// are closed.
    package func close(grace: Duration) async {
        let open = channels.withLock { $0.take() ?? [:] }.values
        for channel in open { channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent()) }
        // One timer for all, because an event loop searches all of its timers to cancel one.
        let deadline: Scheduled<Void>? = open.first?.eventLoop.scheduleTask(in: TimeAmount(grace)) {
            for channel in open { channel.close(promise: nil) }
        }
        for channel in open {
            try? await channel.closeFuture.get()
        }
        deadline?.cancel()
    }
}
