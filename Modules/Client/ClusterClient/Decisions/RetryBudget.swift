/// Limits retries and hedges to a share of the requests, so that clients do not multiply the load of a cluster that is
/// overloaded already (Beyer et al., "Site Reliability Engineering", 2016, chapter 21).
///
/// It is a token bucket that requests fill, rather than time.
public struct RetryBudget: Hashable, Sendable {
    private let share: Double
    private let reserve: Double
    private var balance: Double

    /// Creates a full budget.
    ///
    /// - Parameters:
    ///   - share: The number of further attempts that each request earns.
    ///   - reserve: The most attempts that can be saved up. With 0, there are neither retries nor hedged reads.
    public init(share: Double = 0.2, reserve: Int = 1000) {
        self.share = share > 0 ? share : 0
        self.reserve = Double(max(reserve, 0))
        balance = self.reserve
    }

    /// Adds what one request earns.
    package mutating func deposit() {
        balance = min(balance + share, reserve)
    }

    /// Pays for one further attempt, and returns whether that was possible.
    package mutating func withdraw() -> Bool {
        guard balance >= 1 else { return false }
        balance -= 1
        return true
    }
}
