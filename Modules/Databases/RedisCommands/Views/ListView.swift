import StateMachines

/// A list, in memory or in rows. Positions count from 0, and have to be within it.
protocol ListView: AnyObject {
    var count: Int { get }

    func elements(_ range: Range<Int>) throws -> [ByteBuffer]
    /// Passes each element with its position, as long as the function returns true.
    func search(fromEnd: Bool, while goesOn: (Int, ByteBuffer) -> Bool) throws
    func insert(_ new: ArraySlice<ByteBuffer>, at position: Int) throws
    func replace(at position: Int, by element: ByteBuffer) throws
    /// Removes a range. Even an empty one counts as a change, as `LTRIM` does in Redis.
    func remove(_ range: Range<Int>) throws
    /// Removes the elements at some positions, which are in ascending order.
    func remove(at positions: [Int]) throws
}

extension ListView {
    func push(_ new: ArraySlice<ByteBuffer>, atEnd: Bool) throws {
        try insert(atEnd ? new : ArraySlice(new.reversed()), at: atEnd ? count : 0)
    }

    func pop(_ length: Int, fromEnd: Bool) throws -> [ByteBuffer] {
        let range: Range<Int> = (0..<count).end(length, isLast: fromEnd)
        let popped: [ByteBuffer] = try elements(range)
        if !range.isEmpty { try remove(range) }
        return fromEnd ? popped.reversed() : popped
    }

    /// Returns the first positions of an element, within some distance from an end.
    func positions(of wanted: ByteBuffer, fromEnd: Bool, limit: Int, within length: Int = .max) throws -> [Int] {
        var (found, left): ([Int], Int) = ([], length)
        try search(fromEnd: fromEnd) { position, element in
            if element == wanted { found.append(position) }
            left -= 1
            return found.count < limit && left > 0
        }
        return found
    }
}
