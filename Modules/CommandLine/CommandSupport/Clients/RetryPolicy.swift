/// When a request that has failed for a moment is sent again. Each request has its own value.
package struct RetryPolicy {
    /// It outlasts the detection of a failed node. It is for a command that has nothing to lose by giving up.
    static let brief: RetryPolicy = RetryPolicy(patience: .milliseconds(3500))
    /// It outlasts the restart of a node.
    package static let patient: RetryPolicy = RetryPolicy(patience: .seconds(30))
    /// The last one is repeated.
    static let pauses: [Duration] = [.milliseconds(50), .milliseconds(450), .seconds(1), .seconds(2)]

    private let patience: Duration
    private var count: Int = 0
    private var deadline: ContinuousClock.Instant?

    private init(patience: Duration) { self.patience = patience }

    /// Waits for the next attempt. Returns `false` if the patience is used up, or the task is cancelled.
    package mutating func pause() async -> Bool {
        let end: ContinuousClock.Instant = deadline ?? .now + patience
        // A slow failure does not cost the first attempts.
        guard count < Self.pauses.count || .now < end else { return false }
        let pause: Duration = Self.pauses[min(count, Self.pauses.count - 1)]
        (deadline, count) = (end, count + 1)
        return (try? await Task.sleep(for: pause)) != nil
    }
}
