import StateMachines

/// A hash, a set or a sorted set, in memory or in rows. Its members have ranks from 0: those of a sorted set by score
/// and name, and the others in any order.
protocol MemberView: AnyObject {
    var count: Int { get }

    func member(named name: ByteBuffer) throws -> Member?
    func members(_ ranks: Range<Int>) throws -> [Member]
    /// Returns the members in the order of replies.
    func all() throws -> [Member]
    /// Returns a page of a scan, and the cursor of the next one.
    func page(from cursor: UInt64, count: Int) throws -> (members: [Member], next: UInt64)
    /// Returns the rank of a sorted set's member.
    func rank(of name: ByteBuffer) throws -> Int?
    /// Returns the rank at which the members with a score begin, or end.
    func rank(ofScore score: Double, isAfter: Bool) throws -> Int
    /// Adds members, or replaces those with their names. Of several with one name, the last one counts.
    func update(_ members: [Member]) throws
    /// Removes a member, and returns whether it was there.
    @discardableResult func remove(_ name: ByteBuffer) throws -> Bool
    func remove(ranks: Range<Int>) throws
}

extension MemberView {
    var ranks: Range<Int> { 0..<count }

    func member(at rank: Int) throws -> Member { try members(rank..<rank + 1)[0] }

    func members(_ ranks: Range<Int>, isDescending: Bool) throws -> [Member] {
        try isDescending ? members(ranks).reversed() : members(ranks)
    }

    func pop(_ length: Int, isDescending: Bool) throws -> [Member] {
        let taken: Range<Int> = ranks.end(length, isLast: isDescending)
        let popped: [Member] = try members(taken, isDescending: isDescending)
        try remove(ranks: taken)
        return popped
    }
}
