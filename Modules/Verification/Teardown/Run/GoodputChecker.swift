import Coordinator
import Histories
import StateMachines

/// Checks that requests succeed again soon after the faults.
struct GoodputChecker {
    /// When the faults ended, in nanoseconds since the beginning of the run.
    let faultsEnded: Int64

    /// The requests that count began this long after the end of the faults, in nanoseconds.
    static let span: Range<Int64> = 10_000_000_000..<20_000_000_000
    /// The least number of requests that allows a judgement.
    private static let leastCount = 20

    /// Returns a violation if fewer than 95 % of the requests succeeded.
    func check(_ history: History) -> Violation? {
        let counted = history.operations.filter { operation in
            guard Self.span.contains(operation.began - faultsEnded) else { return false }
            // These are up to the client: it has to read first.
            switch operation.failure {
            case .tooManySiblings, .preconditionFailed: return false
            default: return operation.outcome != .pending
            }
        }
        let failed = counted.filter { $0.outcome != .done }
        return check(counted.count, "requests", failures: failed.map { Story.line(of: $0, history) })
    }

    /// Returns a violation if fewer than 95 % of the calls for keys with atomic operations were done.
    func check(_ keys: [AtomicKey]) -> Violation? {
        let counted = keys.flatMap(\.calls).filter {
            Self.span.contains($0.began - faultsEnded) && $0.outcome != .pending
        }
        return check(
            counted.count, "atomic operations", failures: counted.filter { $0.outcome != .done }.map { "\($0)" })
    }

    private func check(_ count: Int, _ noun: String, failures: [String]) -> Violation? {
        guard count >= Self.leastCount, failures.count * 100 > count * 5 else { return nil }
        var violation = Violation(
            .goodput,
            "\(count - failures.count) of \(count) \(noun) succeeded from 10 to 20 seconds after the faults ended")
        violation.story = ["the faults ended at \(Instant(nanoseconds: faultsEnded))"]
        violation.story += failures.prefix(40).map { "  " + $0 }
        return violation
    }
}
