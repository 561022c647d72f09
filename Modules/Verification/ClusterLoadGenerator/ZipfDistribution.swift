import Glibc
import StateMachines

/// Draws ranks from 0 on, such that rank `k` has a probability proportional to `(k + 1)^-skew`.
///
/// It uses rejection-inversion (Hörmann and Derflinger, "Rejection-inversion to generate variates from monotone
/// discrete distributions", 1996), which is exact, needs no table, and takes constant time for any number of ranks.
package struct ZipfDistribution: Sendable {
    private let skew: Double
    /// The number of ranks, which may change between draws.
    package var count: Int {
        didSet { if count != oldValue { end = area(upTo: Double(count) + 0.5) } }
    }
    /// The range of areas that is inverted. It begins so that the first rank is never rejected.
    private var start: Double = 0
    private var end: Double = 0

    /// Creates the distribution of at least one rank. With a skew of 0, all are equally likely.
    package init(count: Int, skew: Double) {
        (self.count, self.skew) = (count, skew)
        (start, end) = (area(upTo: 1.5) - 1, area(upTo: Double(count) + 0.5))
    }

    package func draw(using generator: inout SeededGenerator) -> Int {
        guard skew > 0 else { return Int(generator.below(UInt64(count))) }
        while true {
            let drawn: Double = start + generator.unit() * (end - start)
            let rank: Double = min(max(position(ofArea: drawn).rounded(), 1), Double(count))
            // The curve is convex, so the area around a rank is at least its weight. Only that much is accepted.
            if drawn >= area(upTo: rank + 0.5) - pow(rank, -skew) { return Int(rank) - 1 }
        }
    }

    /// Returns the integral of `x^-skew` from 1.
    private func area(upTo position: Double) -> Double {
        skew == 1 ? log(position) : expm1((1 - skew) * log(position)) / (1 - skew)
    }

    private func position(ofArea area: Double) -> Double {
        skew == 1 ? exp(area) : exp(log1p(max((1 - skew) * area, -1)) / (1 - skew))
    }
}
