// Commands name a range by its first and its last index, and a negative index counts from the end.
extension Range<Int> {
    /// Creates the range that a command selects among `count` elements of a list or a sorted set.
    init(elements first: Int, through last: Int, of count: Int) {
        let start = Swift.max(first < 0 ? count + first : first, 0)
        let end = Swift.min(last < 0 ? count + last : last, count - 1)
        self = start <= end ? start..<end + 1 : 0..<0
    }

    /// Returns the first number for which a condition holds, or the end. It has to hold for all higher ones too.
    func bisect(where holds: (Int) throws -> Bool) rethrows -> Int {
        var (low, high): (Int, Int) = (lowerBound, upperBound)
        while low < high {
            let middle: Int = (low + high) / 2
            if try holds(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }

    /// Returns the first or the last numbers.
    func end(_ length: Int, isLast: Bool) -> Self { isLast ? suffix(length) : prefix(length) }

    /// Creates the range that a command selects among `count` bytes or bits of a string. Here, a last index before the
    /// beginning counts as 0.
    init(inString first: Int, through last: Int, of count: Int) {
        self.init(elements: first, through: Swift.max(last, -count), of: count)
    }
}
