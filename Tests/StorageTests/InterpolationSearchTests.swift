import StateMachines
import Testing

@testable import Storage

@Suite struct InterpolationSearchTests {
    /// Searches for each token and its neighbors, and returns the numbers of comparisons.
    private func comparisons(in tokens: [UInt64]) -> [Int] {
        ([0, .max] + tokens.flatMap { [$0 &- 1, $0, $0 &+ 1] }).map { token in
            var comparisons = 0
            let count = InterpolationSearch(for: token).countBelow(among: tokens.count) { index in
                comparisons += 1
                return tokens[index]
            }
            #expect(count == 0 || tokens[count - 1] < token)
            #expect(count == tokens.count || tokens[count] >= token)
            return comparisons
        }
    }

    @Test(arguments: [[], [0], [.max], [0, 0, 0], [.max, .max], [0, 1, 2, .max - 1, .max]] as [[UInt64]])
    func `it finds the tokens at the ends of the range`(tokens: [UInt64]) {
        #expect(comparisons(in: tokens).allSatisfy { $0 <= tokens.count })
    }

    @Test func `evenly spaced tokens take few comparisons`() {
        #expect(comparisons(in: (0..<1024).map { $0 << 54 }).allSatisfy { $0 <= 3 })
    }

    @Test(arguments: [0, .max - 1024] as [UInt64])
    func `crowded tokens take about twice as many comparisons as a binary search`(first: UInt64) {
        #expect(comparisons(in: (0..<1024).map { first + $0 }).allSatisfy { $0 <= 22 })
    }

    @Test func `a search continues within the child that it has found`() {
        var search = InterpolationSearch(for: 1500)
        #expect(search.descend(among: 3) { UInt64($0) * 1000 } == 1)
        var visited: [Int] = []
        let count = search.countBelow(among: 100) { index in
            visited.append(index)
            return 1000 + UInt64(index) * 10
        }
        #expect(count == 50 && visited == [50, 49])
    }
}
