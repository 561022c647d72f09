/// A small, fast, seeded random number generator: xoshiro256** (Blackman and Vigna, "Scrambled linear pseudorandom
/// number generators", 2021), with a state initialized by SplitMix64.
///
/// Each state machine owns one. The same seed gives the same numbers in every process and build. Not suitable for
/// secrets.
@frozen
public struct SeededGenerator: RandomNumberGenerator, Sendable {
    @usableFromInline var state: (UInt64, UInt64, UInt64, UInt64)

    /// Creates a generator whose numbers depend on `seed` alone. Every seed is suitable, including zero.
    public init(seed: UInt64) {
        var mixer = seed
        // SplitMix64 gives every 64-bit value once in its period, so the four words are never all zero.
        func word() -> UInt64 {
            mixer &+= 0x9e37_79b9_7f4a_7c15
            var mixed = mixer
            mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
            mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
            return mixed ^ (mixed >> 31)
        }
        state = (word(), word(), word(), word())
    }

    /// Creates a generator with a given state, which must not be all zero. For tests against the published reference
    /// outputs.
    package init(state: (UInt64, UInt64, UInt64, UInt64)) {
        precondition(state != (0, 0, 0, 0), "xoshiro256** gives only zeros from an all-zero state")
        self.state = state
    }

    /// Returns the next 64 random bits.
    @inlinable
    public mutating func next() -> UInt64 {
        let product = state.1 &* 5
        let result = ((product << 7) | (product >> 57)) &* 9
        let shifted = state.1 << 17
        state.2 ^= state.0
        state.3 ^= state.1
        state.1 ^= state.2
        state.0 ^= state.3
        state.2 ^= shifted
        state.3 = (state.3 << 45) | (state.3 >> 19)
        return result
    }

    /// Returns an independent generator for one part of a state machine, so that the draws of one part do not change
    /// those of another.
    @inlinable
    public mutating func split() -> SeededGenerator {
        SeededGenerator(seed: next())
    }

    /// Returns a uniformly distributed number below `bound`, or 0 if `bound` is 0, so that a delay without jitter needs
    /// no special case.
    ///
    /// Uses Lemire's method ("Fast random integer generation in an interval", 2019), which nearly always needs a single
    /// draw and no division.
    @inlinable
    public mutating func below(_ bound: UInt64) -> UInt64 {
        var (high, low) = next().multipliedFullWidth(by: bound)
        if low < bound {
            let threshold = (0 &- bound) % bound
            while low < threshold {
                (high, low) = next().multipliedFullWidth(by: bound)
            }
        }
        return high
    }

    /// Returns `true` with the probability `numerator / denominator`, and always if the numerator is greater.
    @inlinable
    public mutating func chance(_ numerator: UInt64, in denominator: UInt64) -> Bool {
        below(denominator) < numerator
    }

    /// Returns a random number of a range, in which each order of magnitude is equally likely. Values below 1 count as
    /// 1.
    @inlinable
    public mutating func logUniform(_ range: ClosedRange<Int64>) -> Int64 {
        let low = max(range.lowerBound, 1)
        guard range.upperBound > low else { return low }
        // A random number of doublings, then a random place in between: exact in every build, unlike a power of e.
        let ratio = UInt64(range.upperBound / low)
        let doublings = below(UInt64(64 - ratio.leadingZeroBitCount))
        let start = low << Int64(doublings)
        return min(start + Int64(below(UInt64(start))), range.upperBound)
    }

    /// Returns a uniformly distributed number in [0, 1) with 53 random bits.
    @inlinable
    public mutating func unit() -> Double {
        Double(next() >> 11) * 0x1p-53
    }
}
