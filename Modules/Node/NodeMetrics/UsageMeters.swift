import ClusterMessages
import Synchronization

/// The requests for each atomic database, or for each table. Thread-safe.
///
/// Only a name that was opened has a meter, so that a client cannot add labels by asking for what does not exist.
package final class UsageMeters: Sendable {
    /// The requests since a meter was opened.
    struct Reading: Sendable {
        private var counts: [UInt64] = CallOutcome.allCases.map { _ in 0 }
        var latencies: LatencyDistribution = LatencyDistribution()

        var count: UInt64 { counts.reduce(0, +) }

        subscript(outcome: CallOutcome) -> UInt64 {
            get { counts[outcome.rawValue] }
            set { counts[outcome.rawValue] = newValue }
        }
    }

    private struct Meter: Sendable {
        var total: Reading = Reading()
        /// The total at the last ticks, oldest first.
        var history: [Reading] = Array(repeating: Reading(), count: MetricsRecorder.loadWindow + 1)
        /// The number of requests, each of which fades with a half-life of about a minute.
        var weight: Double = 0

        mutating func record(_ outcome: CallOutcome, nanoseconds: Int64?) {
            total[outcome] += 1
            weight += 1
            if let nanoseconds { total.latencies.add(nanoseconds) }
        }

        mutating func tick() {
            history.removeFirst()
            history.append(total)
            weight *= 0.99
        }

        /// Returns the requests of the history, or `nil` if it has none.
        func usage(of kind: DataUsage.Kind, named name: String) -> DataUsage? {
            guard let first = history.first, let last = history.last, last.count > first.count else { return nil }
            func rate(_ count: (Reading) -> UInt64) -> Double {
                Double(count(last) - count(first)) / Double(MetricsRecorder.loadWindow)
            }
            var usage = DataUsage(kind, name: name)
            usage.requestsPerSecond = rate { $0.count }
            usage.errorsPerSecond = rate { $0[.error] }
            usage.failuresPerSecond = rate { $0[.throttled] + $0[.failed] }
            usage.p99Microseconds = last.latencies.since(first.latencies).quantile(0.99).map { max(Int($0) / 1000, 1) }
            return usage
        }
    }

    /// The maximum number of meters. A tick that finds so many closes the less busy half.
    static let capacity: Int = 512

    private let kind: DataUsage.Kind
    private let meters: Mutex<[String: Meter]> = Mutex([:])

    init(of kind: DataUsage.Kind) {
        self.kind = kind
    }

    /// Counts a request if its name has a meter. One that has shown that the name `exists` opens the meter.
    package func record(_ outcome: CallOutcome, nanoseconds: Int64?, for name: String, exists: Bool) {
        meters.withLock { meters in
            guard exists && meters.count < Self.capacity || meters.index(forKey: name) != nil else { return }
            meters[name, default: Meter()].record(outcome, nanoseconds: nanoseconds)
        }
    }

    /// Closes the meter of what has been deleted.
    package func close(_ name: String) {
        meters.withLock { $0[name] = nil }
    }

    func tick() {
        meters.withLock { meters in
            if meters.count == Self.capacity {
                for (name, _) in Self.ranked(meters).suffix(Self.capacity / 2) { meters[name] = nil }
            }
            for name in Array(meters.keys) { meters[name]?.tick() }
        }
    }

    /// The meters that are exported, the busiest first. The limit leaves room for all databases.
    var busiest: [(name: String, total: Reading)] {
        let all = meters.withLock { $0 }
        return Self.ranked(all).prefix(DataUsage.tableLimit).map { (name: $0.key, total: $0.value.total) }
    }

    package var busiestNames: [String] { busiest.map { $0.name } }

    /// The busiest of those that have had requests in the last ticks.
    var recent: [DataUsage] {
        let all = meters.withLock { $0 }
        return DataUsage.merging(all.compactMap { $0.value.usage(of: kind, named: $0.key) })
    }

    private static func ranked(_ meters: [String: Meter]) -> [(key: String, value: Meter)] {
        meters.sorted { ($1.value.weight, $0.key) < ($0.value.weight, $1.key) }
    }
}
