import NIOCore

/// Tells a remote end that reads slowly from one that does not read, by the bytes that leave the connection's buffer.
///
/// The size of the buffer alone cannot tell, because new responses refill it.
package struct StallWatch {
    /// Fewer bytes do not count as progress.
    private static let leastProgress = 4 << 10

    private var writtenByteCount = 0
    /// How many bytes the remote end had taken when it last made progress, and the time. `nil` unless it is behind.
    private var progress: (takenByteCount: Int, time: NIODeadline)?

    /// Creates the watch of a new connection.
    package init() {}

    /// Whether the buffer had bytes when it was last observed.
    package var isBehind: Bool { progress != nil }

    /// Counts bytes that are passed to the channel.
    package mutating func wrote(_ byteCount: Int) {
        writtenByteCount += byteCount
    }

    /// Records how many bytes the channel still buffers. Returns whether the time of a stall starts now, because the
    /// remote end has just fallen behind, or is behind and has made progress.
    @discardableResult
    package mutating func observe(buffered: Int, at now: NIODeadline) -> Bool {
        guard buffered > 0 else {
            progress = nil
            return false
        }
        let taken = writtenByteCount - buffered
        if let progress, taken - progress.takenByteCount < Self.leastProgress { return false }
        progress = (taken, now)
        return true
    }

    /// Starts the time of a stall again, without progress.
    package mutating func restart(at now: NIODeadline) {
        progress?.time = now
    }

    /// Returns the time by which a remote end that is behind has to make progress, or `nil` if it is not behind. It has
    /// `timeout`, and at most `pressedTimeout` while the unread `answers` of all clients are pressing.
    package func deadline(timeout: Duration, pressedTimeout: Duration, among answers: UnreadAnswers) -> NIODeadline? {
        progress.map { $0.time + TimeAmount(answers.arePressing ? min(pressedTimeout, timeout) : timeout) }
    }

    /// Returns whether the remote end has missed its deadline. If it has made room in the socket, the delay is ours.
    package func hasStalled(
        _ channel: any Channel, timeout: Duration, pressedTimeout: Duration, among answers: UnreadAnswers
    ) -> Bool {
        guard let end = deadline(timeout: timeout, pressedTimeout: pressedTimeout, among: answers) else { return false }
        return end <= channel.eventLoop.now && !channel.socketHasRoom
    }
}
