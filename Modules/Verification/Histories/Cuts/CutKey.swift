import Causality
import Coordinator
import StateMachines

/// A key that clients with default settings use before a cut, at both of its sides, and afterwards.
package struct CutKey: Sendable {
    package let name: String
    /// In the order of their beginnings.
    package private(set) var calls: [AtomicCall] = []

    package init(name: String) {
        self.name = name
    }

    /// Adds a call. Without a response, its outcome is unknown.
    package mutating func record(
        _ kind: AtomicCall.Kind, at node: Int, during time: ClosedRange<Int64>, response: KeyResponse?
    ) {
        calls.append(
            AtomicCall(kind: kind, node: node, began: time.lowerBound, ended: time.upperBound, response: response))
    }

    /// Checks a key whose writes during a cut have the same condition, which each of them makes false.
    package func checkConditions(during cut: Range<Int64>) -> Violation? {
        let passed: [Int] = calls.indices.filter { calls[$0].response?.dot != nil && cut.contains(calls[$0].began) }
        return passed.count > 1 ? violation(.conditionsPassOnce, "\(passed.count) writes have passed") : nil
    }

    /// Checks that some order of the commands explains all responses.
    ///
    /// It is the order of real time, except that a plain write of the cut may take its place until the cut's end, when
    /// the two sides have exchanged their writes.
    package func checkOrder(during cut: Range<Int64>) -> Violation? {
        var relaxed: [AtomicCall] = calls
        for number in calls.indices where calls[number].isPlainWrite && cut.contains(calls[number].began) {
            // A call that begins at the cut's end has to follow it.
            relaxed[number].ended = cut.upperBound - 1
        }
        switch OrderSearch(relaxed, tolerance: 2 * ClusterClock.tolerance * 1_000_000).run(limit: 500_000) {
        case .linearizable: return nil
        case .unexplained(let call): return violation(.commandsHaveAnOrder, "no order explains call \(call)")
        case .undecided(let call): return violation(.orderIsDecided, "the search gave up at call \(call)")
        }
    }

    /// Returns a violation that lists the calls.
    package func violation(_ rule: Invariant, _ what: String) -> Violation {
        Violation(rule, "\(what): " + calls.map(\.description).joined(separator: "; "), key: name)
    }
}
