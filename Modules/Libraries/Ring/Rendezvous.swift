import Hashing
import StateMachines

/// The bids of a member for the partitions. The lowest bid wins.
///
/// Weighted rendezvous hashing (Thaler and Ravishankar 1998; Schindelhauer and Schomaker 2005): with a bid of −log(u) /
/// weight, where u is a hash in (0, 1], a member wins in proportion to its weight. Its bids do not depend on other
/// members, so a change of the membership moves only what it must.
///
/// Here u is *stratified*. Instead of Q independent draws, a member permutes the partitions by a keyed bijection, and
/// the draw for the partition at position k is a random number within the k-th of Q equal strata. So every member has
/// the same number of good and bad draws, which at least halves the variance of its load, and moves no more partitions.
///
/// The logarithm is exact for one winner. If the n lowest bids win, it favors light members, because a heavy one can
/// win a partition only once. The bid (1 − u) / weight of sequential Poisson sampling (Ohlsson 1998) favors heavy ones.
/// The two errors cancel to first order if the logarithm makes up 2 / (n + 1) of the bid.
struct Rendezvous: Sendable {
    private let first: UInt64
    private let second: UInt64
    /// 2^63 / weight.
    private let scale: UInt64
    /// The part of a bid that is the logarithm, in units of 2^-16.
    private let logarithmicPart: UInt64
    /// The rest, divided by ln 2 because the logarithm has the base 2.
    private let linearPart: UInt64

    /// Creates the bids of the member in a seat (see ``Seats``), for partitions that go to `winners` bidders each.
    init(seat: NodeID, weight: UInt32, winners: Int = 1) {
        logarithmicPart = (2 << 16) / UInt64(winners + 1)
        linearPart = ((1 << 16) - logarithmicPart) * 1_000_000 / 693_147
        var bytes = ByteBuffer()
        bytes.writeNodeID(seat)
        (first, second) = Murmur3.hash128(bytes)
        scale = (1 << 63) / UInt64(weight)
    }

    /// Returns the member's bid for one of 2^bits partitions.
    @inline(__always)
    func cost(of partition: UInt32, bits: UInt64, logarithm: FixedPointLogarithm) -> UInt64 {
        let noise = Murmur3.finish(second ^ (UInt64(partition) &+ 1) &* 0x9e37_79b9_7f4a_7c15)
        let stratum = UInt64(place(of: partition, bits: UInt32(truncatingIfNeeded: bits)))
        // With one partition there is one stratum, and shifting by 64 gives 0.
        let draw = stratum << (64 - bits) | noise >> bits
        let bid = logarithm.negated(draw) &* logarithmicPart &+ (~draw &>> 32) &* linearPart
        return (bid &<< 9).multipliedFullWidth(by: scale).high
    }

    /// Returns the position of a partition in the member's permutation: a keyed bijection of the numbers below 2^bits.
    /// Each round has an odd multiplication, an addition and a shift, all of which can be inverted.
    @inline(__always)
    func place(of partition: UInt32, bits: UInt32) -> UInt32 {
        let mask: UInt32 = (1 &<< bits) &- 1
        let shift = (bits &+ 1) &>> 1
        var value = partition
        var keys = (first, first ^ second)
        for _ in 0..<2 {
            value = (value &* (UInt32(truncatingIfNeeded: keys.0) | 1) &+ UInt32(truncatingIfNeeded: keys.1)) & mask
            value ^= value &>> shift
            keys = (keys.0 &>> 32, keys.1 &>> 32)
        }
        var more = (second, Murmur3.finish(first))
        for _ in 0..<2 {
            value = (value &* (UInt32(truncatingIfNeeded: more.0) | 1) &+ UInt32(truncatingIfNeeded: more.1)) & mask
            value ^= value &>> shift
            more = (more.0 &>> 32, more.1 &>> 32)
        }
        return value
    }
}
