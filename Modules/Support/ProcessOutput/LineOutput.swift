import DequeModule
import Dispatch
import Synchronization

/// Writes lines to a descriptor on a thread of its own, so that callers never block and never see an error.
///
/// Lines are queued while the descriptor cannot be written or its reader has stalled. If the queue is full, further
/// lines are lost; a line with their number and the reason takes their place as soon as there is room. A failed write
/// is repeated every second from the byte at which it failed, so that only whole lines are written.
package final class LineOutput: Sendable {
    /// Why lines are still queued.
    package enum Obstacle: Hashable, Sendable {
        /// The last write failed and will be repeated.
        case failed(OutputFailure)
        /// A write blocks.
        case blocked
    }

    /// The default limit of queued bytes: 1 MiB.
    package static let standardByteLimit = 1 << 20
    private static let lineLimit = 1 << 16
    private static let retryInterval = DispatchTimeInterval.seconds(1)

    private struct State {
        var lines = Deque<[UInt8]>()
        /// The number of bytes of the queued lines and of the line that is being written.
        var byteCount = 0
        /// Whether the thread is writing, or will retry later.
        var isWriting = false
        var failure: OutputFailure?
        var lostCount = 0
        /// The obstacle at the time when the first of the lost lines was lost.
        var lossObstacle = Obstacle.blocked

        var obstacle: Obstacle { failure.map { .failed($0) } ?? .blocked }
    }

    /// The line that is being written, and how much of it has been written.
    private struct Current {
        var line: [UInt8] = []
        var writtenCount = 0
        var isRetryDue = false
    }

    private let descriptor: OutputDescriptor
    private let byteLimit: Int
    private let lossLine: @Sendable (_ count: Int, _ obstacle: Obstacle) -> [UInt8]
    private let thread = DispatchQueue(label: "toystore.output")
    private let state = Mutex(State())
    /// Used only on `thread`, which holds the lock while a write blocks.
    private let current = Mutex(Current())

    /// Creates an output to a descriptor.
    ///
    /// - Parameters:
    ///   - descriptor: Where the lines go.
    ///   - byteLimit: The most bytes that are queued. A longer line is accepted only if the queue is empty.
    ///   - lossLine: Returns the line that takes the place of lost ones, with a newline at its end.
    package init(
        _ descriptor: OutputDescriptor, byteLimit: Int = LineOutput.standardByteLimit,
        lossLine: @escaping @Sendable (_ count: Int, _ obstacle: Obstacle) -> [UInt8]
    ) {
        self.descriptor = descriptor
        self.byteLimit = byteLimit
        self.lossLine = lossLine
    }

    /// Why lines are still queued, or `nil` if everything is written.
    package var obstacle: Obstacle? {
        state.withLock { $0.isWriting ? $0.obstacle : nil }
    }

    /// Queues a line, which must end with a newline. Never blocks.
    package func write(_ line: [UInt8]) {
        let isFirst = state.withLock { state -> Bool in
            guard noteLoss(in: &state), enqueue(line, in: &state) else {
                if state.lostCount == 0 {
                    state.lossObstacle = state.obstacle
                }
                state.lostCount += 1
                return false
            }
            defer { state.isWriting = true }
            return !state.isWriting
        }
        if isFirst {
            thread.async { self.writeAll() }
        }
    }

    /// Waits until the queued lines are written, but not longer than `limit`, and not if a write fails. Blocks the
    /// calling thread, so it is meant for the end of a process.
    package func flush(within limit: Duration) {
        let end = DispatchSemaphore(value: 0)
        thread.async {
            self.writeAll()
            end.signal()
        }
        _ = end.wait(timeout: .now() + limit / .seconds(1))
    }

    private func enqueue(_ line: [UInt8], in state: inout State) -> Bool {
        guard state.lines.count < Self.lineLimit, state.byteCount == 0 || state.byteCount + line.count <= byteLimit
        else { return false }
        state.lines.append(line)
        state.byteCount += line.count
        return true
    }

    /// Queues the line that takes the place of lost ones. Returns `false` if there is no room yet. Half of the queue
    /// must be free, so that lines are lost in a few long runs and not in many short ones.
    private func noteLoss(in state: inout State) -> Bool {
        guard state.lostCount > 0 else { return true }
        guard state.byteCount <= byteLimit / 2, enqueue(lossLine(state.lostCount, state.lossObstacle), in: &state)
        else {
            return false
        }
        state.lostCount = 0
        return true
    }

    /// Writes until the queue is empty or a write fails.
    private func writeAll() {
        current.withLock { current in
            while current.writtenCount < current.line.count || takeNext(&current) {
                let (count, failure) = current.line.withUnsafeBytes {
                    descriptor.write(UnsafeRawBufferPointer(rebasing: $0[current.writtenCount...]))
                }
                current.writtenCount += count
                state.withLock { $0.failure = failure }
                if failure != nil {
                    retryLater(&current)
                    return
                }
            }
        }
    }

    /// Moves the next line from the queue to `current`. Returns `false` if there is none.
    private func takeNext(_ current: inout Current) -> Bool {
        let next = state.withLock { state -> [UInt8]? in
            state.byteCount -= current.line.count
            if state.lines.isEmpty {
                _ = noteLoss(in: &state)
            }
            let next = state.lines.popFirst()
            state.isWriting = next != nil
            return next
        }
        current.line = next ?? []
        current.writtenCount = 0
        return next != nil
    }

    private func retryLater(_ current: inout Current) {
        guard !current.isRetryDue else { return }
        current.isRetryDue = true
        thread.asyncAfter(deadline: .now() + Self.retryInterval) {
            self.current.withLock { $0.isRetryDue = false }
            self.writeAll()
        }
    }
}

extension LineOutput.Obstacle: CustomStringConvertible {
    /// The reason, without a full stop: `No space left on device`.
    package var description: String {
        switch self {
        case .failed(let failure): failure.description
        case .blocked: "its reader has stalled"
        }
    }
}
