import Causality
import Coordinator
import StateMachines

/// Judges the keys of an ``AtomicWorkload`` by their calls.
package struct AtomicChecker {
    /// When more was lost than atomic operations tolerate, in nanoseconds. Later responses are not judged.
    package var end = Int64.max
    /// When timestamps ceased to follow real time, or a plain write could miss what it has to replace. Later responses
    /// for keys with plain writes are not judged.
    package var endOfPlainWrites = Int64.max
    /// By how many nanoseconds a value may expire early or late; `nil` if the cluster's time may be wrong. The node
    /// that fixes an expiry and the one that finds it passed may err in opposite directions.
    package var tolerance: Int64? = 2 * ClusterClock.tolerance * 1_000_000
    /// Whether the cluster has had no fault, so that a majority has always answered.
    package var isHealthy = false
    /// The most positions that the search for an order visits, for each key.
    package var workLimit = 500_000

    package init() {}

    /// Checks that no dot was issued twice, and that the calls are linearizable.
    package func check(_ key: AtomicKey) -> Violation? {
        checkDots(key) ?? checkOrder(key)
    }

    /// Checks that each call has succeeded, as it must in a cluster without faults.
    package func checkSuccess(_ key: AtomicKey) -> Violation? {
        key.calls.firstIndex { $0.outcome != .done }.map { call in
            key.violation(.healthyCallsSucceed, "a request fails in a cluster without faults", calls: [call])
        }
    }

    /// Returns the time from which the responses for a key are not judged.
    package func end(of key: AtomicKey) -> Int64 {
        key.model == .mixed ? min(end, endOfPlainWrites, key.firstWeakWrite ?? .max) : end
    }

    private func checkOrder(_ key: AtomicKey) -> Violation? {
        let calls = key.orderedCalls(isHealthy: isHealthy)
        switch OrderSearch(calls, until: end(of: key), tolerance: tolerance).run(limit: workLimit) {
        case .linearizable:
            return nil
        case .unexplained(let call):
            return key.violation(.atomicsAreLinearizable, "no order explains: \(key.calls[call])", calls: [call])
        case .undecided(let call):
            return key.violation(
                .orderIsDecided, "the search gave up after \(workLimit) positions, at: \(key.calls[call])",
                calls: [call])
        }
    }

    private func checkDots(_ key: AtomicKey) -> Violation? {
        // Only looked up, never iterated.
        var writers: [Dot: Int] = [:]
        var contents: [Dot: (bytes: ByteBuffer?, call: Int)] = [:]
        for (number, call) in key.calls.enumerated() where call.ended < end {
            if let dot = call.response?.dot, let other = writers.updateValue(number, forKey: dot) {
                return key.violation(.atomicDotsUnique, "two writes have the dot \(dot)", calls: [other, number])
            }
            for (dot, bytes) in call.shownWrites {
                guard let other = contents.updateValue((bytes, number), forKey: dot), other.bytes != bytes else {
                    continue
                }
                return key.violation(.atomicDotsUnique, "\(dot) stands for two values", calls: [other.call, number])
            }
        }
        return nil
    }
}

extension AtomicCall {
    /// The dots whose values the response reveals, with `nil` for a tombstone.
    fileprivate var shownWrites: [(dot: Dot, bytes: ByteBuffer?)] {
        switch (response, response?.dot, operation.change) {
        // A read shows an expired value as a tombstone with the same dot.
        case (.found(let object), _, .none):
            object.siblings.filter { $0.bytes != nil && !$0.isShrunken }.map { ($0.dot, $0.bytes) }
        case (_, let dot?, .set(let bytes, _, _)): [(dot, bytes)]
        case (_, let dot?, .increment): [(dot, returned)]
        case (_, let dot?, .delete): [(dot, nil)]
        default: []
        }
    }
}
