import StateMachines

/// A bounded read of some ranges of the selected tree: all of their rows, or those that differ from a pin.
///
/// It makes one pass for all ranges, and leaves it at the first row between two of them. So neither many ranges without
/// rows nor many unwanted rows cost much.
package struct RangeRead {
    /// A value of `nil` means that the row was removed.
    package typealias Row = (key: ByteBuffer, value: ByteBuffer?)

    private static let passLimit: Int = 16

    package private(set) var rows: [Row] = []
    /// The key from which a further read goes on; `nil` at the end.
    package private(set) var next: ByteBuffer?
    private var wanted: ArraySlice<KeyRange>
    private var room: Int

    /// Reads ranges, which must be disjoint and in order, up to the row whose weight reaches a limit.
    package init(
        _ ranges: [KeyRange], within bounds: KeyRange, of tree: GroupRows, since pin: UInt64?, byteLimit: Int
    ) throws(GroupFailure) {
        wanted = ranges.compactMap { $0.overlap(with: bounds) }[...]
        room = byteLimit
        for _ in 0..<Self.passLimit {
            guard try pass(over: tree, since: pin) else { return }
        }
        next = wanted.first?.start
    }

    /// Returns what a row counts against a limit of bytes, so that this also bounds the number of rows.
    package static func weight(_ key: ByteBuffer, _ value: ByteBuffer?) -> Int {
        key.readableBytes + (value?.readableBytes ?? 0) + 64
    }

    /// Reads from the next range on, and returns whether it has stopped at an unwanted row.
    private mutating func pass(over tree: GroupRows, since pin: UInt64?) throws(GroupFailure) -> Bool {
        guard let first = wanted.first else { return false }
        let span = KeyRange(start: first.start, end: wanted.last?.end)
        var isWanted = true
        func visit(_ key: ByteBuffer, _ value: ByteBuffer?) -> Bool {
            while let end = wanted.first?.end, !key.precedes(end) { wanted.removeFirst() }
            isWanted = wanted.first?.contains(key) == true
            guard isWanted else { return false }
            rows.append((key, value))
            room -= Self.weight(key, value)
            if room <= 0 { next = span.after(key, isReversed: false).start }
            return room > 0
        }
        if let pin {
            let rest = try tree.changes(in: span, since: pin) { visit($0, $1) }
            if isWanted, next == nil { next = rest }
        } else {
            try tree.scan(span, isReversed: false) { visit($0, $1) }
        }
        return !isWanted
    }
}
