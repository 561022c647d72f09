import Synchronization

/// Calls a completion once, after a number of calls to ``countDown()`` from any threads.
final class CountdownLatch: Sendable {
    private let remaining: Atomic<Int>
    private let completion: @Sendable () -> Void

    /// Creates a latch that waits for `count` calls. If `count` is 0, it calls the completion immediately.
    init(_ count: Int, _ completion: @escaping @Sendable () -> Void) {
        remaining = Atomic(count)
        self.completion = completion
        if count <= 0 {
            completion()
        }
    }

    func countDown() {
        if remaining.subtract(1, ordering: .acquiringAndReleasing).newValue == 0 {
            completion()
        }
    }
}
