import CPlatformCalls
import NIOCore

// An event loop runs all tasks and timers that are due before it polls its sockets. On a slow node that takes seconds,
// so a timer has to ask the system before it blames the remote end. Use these only on the channel's event loop.
extension Channel {
    /// The number of written bytes that the system has not taken yet.
    package var bufferedByteCount: Int { (try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    /// Whether the system would take further bytes now.
    package var socketHasRoom: Bool { isSocketReady(toWrite: true) }

    /// Whether the system has bytes that the channel has not read.
    package var socketHasInput: Bool { isSocketReady(toWrite: false) }

    private func isSocketReady(toWrite: Bool) -> Bool {
        let isReady = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            toystore_is_ready($0, toWrite)
        }
        return isReady == true
    }
}
