/// The course of a measurement: what has ended in each of its seconds.
package struct LoadTimeline: Sendable {
    package struct Second: Codable, Equatable, Sendable {
        /// The number of successful responses.
        package var operations: Int = 0
        package var failures: Int = 0
        /// The longest latency of these responses, in microseconds.
        package var maxLatency: Double = 0
    }

    /// Later seconds are left out.
    package static let secondLimit: Int = 86_400

    package private(set) var seconds: [Second] = []

    package init() {}

    /// Counts a request that has ended so many nanoseconds into the measurement: with a latency, or as a failure.
    package mutating func count(at time: Int64, latency: Int64?) {
        let index: Int = Int(max(time, 0) / 1_000_000_000)
        guard index < Self.secondLimit else { return }
        extend(to: index + 1)
        guard let latency else { return seconds[index].failures += 1 }
        seconds[index].operations += 1
        seconds[index].maxLatency = max(seconds[index].maxLatency, Double(latency) / 1000)
    }

    /// Returns the whole seconds of a measurement of so many nanoseconds, including those in which nothing has ended.
    package func seconds(within window: Int64) -> [Second] {
        // The timers that begin and end a measurement are not exact.
        let count: Int = min(Int((window + 50_000_000) / 1_000_000_000), Self.secondLimit)
        var whole: LoadTimeline = self
        whole.extend(to: count)
        return Array(whole.seconds.prefix(count))
    }

    mutating func add(_ other: LoadTimeline) {
        extend(to: other.seconds.count)
        for (index, second) in other.seconds.enumerated() {
            seconds[index].operations += second.operations
            seconds[index].failures += second.failures
            seconds[index].maxLatency = max(seconds[index].maxLatency, second.maxLatency)
        }
    }

    private mutating func extend(to count: Int) {
        if count > seconds.count { seconds += repeatElement(Second(), count: count - seconds.count) }
    }
}
