import ClusterLoadGenerator
import Glibc
import StateMachines
import Testing

@Suite struct ZipfDistributionTests {
    @Test(arguments: [0, 0.5, 0.99, 1, 1.5]) func `ranks follow the formula`(skew: Double) {
        var (ranks, generator) = (ZipfDistribution(count: 3, skew: skew), SeededGenerator(seed: 1))
        ranks.count = 50
        var counts = [Double](repeating: 0, count: 50)
        for _ in 0..<100_000 { counts[ranks.draw(using: &generator)] += 1 }
        let weights = (1...50).map { pow(Double($0), -skew) }
        let total = weights.reduce(0, +)
        let chiSquared = zip(counts, weights).reduce(0.0) { sum, pair in
            let expected = 100_000 * pair.1 / total
            return sum + (pair.0 - expected) * (pair.0 - expected) / expected
        }
        // With 49 degrees of freedom, one sample in a thousand exceeds it.
        #expect(chiSquared < 85.4)
    }

    @Test(arguments: [1, 100_000_000]) func `ranks stay within their range`(count: Int) {
        var generator = SeededGenerator(seed: 1)
        for ranks in [0.01, 0.99, 5].map({ ZipfDistribution(count: count, skew: $0) }) {
            #expect((0..<1000).allSatisfy { _ in (0..<count).contains(ranks.draw(using: &generator)) })
        }
    }
}
