/// The search for a token through the levels of a tree.
///
/// At each level, the search estimates the token's position by linear interpolation, and continues with an exponential
/// search. If the estimate is off by d, this takes O(log d) comparisons. Hashes need only a few. The worst case needs
/// about twice as many as a binary search.
struct InterpolationSearch {
    private let token: UInt64
    /// The approximate range of the tokens at this level. It affects only the speed.
    private var low: UInt64 = 0
    private var high = UInt64.max

    init(for token: UInt64) {
        self.token = token
    }

    /// Returns the last of `count` children that begins below the token, or else the first, and continues within it.
    @inline(__always)
    mutating func descend(among count: Int, first: (_ child: Int) -> UInt64) -> Int {
        let child = max(0, countBelow(among: count, first) - 1)
        low = first(child)
        if child + 1 < count { high = first(child + 1) }
        return child
    }

    /// Returns how many of `count` sorted tokens are below the wanted one.
    @inline(__always)
    func countBelow(among count: Int, _ tokenAt: (_ index: Int) -> UInt64) -> Int {
        guard count > 0 else { return 0 }
        let estimate = estimate(among: count)
        // The token at `below` is below the wanted one, and that at `above` is not. Both may be just out of range.
        var (below, above, step) = (estimate, estimate, 1)
        if tokenAt(estimate) < token {
            above += 1
            while above < count, tokenAt(above) < token {
                (below, above, step) = (above, min(above + step, count), 2 * step)
            }
        } else {
            below -= 1
            while below >= 0, tokenAt(below) >= token {
                (below, above, step) = (max(below - step, -1), below, 2 * step)
            }
        }
        while above - below > 1 {
            let middle = (below + above) / 2
            if tokenAt(middle) < token { below = middle } else { above = middle }
        }
        return above
    }

    /// Returns the estimated index of the token among `count` sorted tokens. `count` must be positive.
    @inline(__always)
    func estimate(among count: Int) -> Int {
        guard token > low else { return 0 }
        guard token < high else { return count - 1 }
        // Signed integers convert faster. The divisor is at least 1.
        let share = Double(Int64((token - low) / 2)) / Double(Int64((high - low) / 2))
        return min(Int(share * Double(count)), count - 1)
    }
}
