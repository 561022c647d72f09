import StateMachines

/// A list in rows, whose keys are *places*: numbers of 96 bits, with room between them for insertions.
final class RowList: RowCollection, ListView {
    private static let spacing: UInt128 = 1 << 32

    var isChanged: Bool = false
    private(set) var count: Int = 0
    /// No place lies outside of these. So a queue does not pass the removals at its ends.
    private var (first, last): (UInt128, UInt128) = (1 << 95, 1 << 95)
    private let section: Section
    /// The rows that were read last. A pop removes them next.
    private var recent: (range: Range<Int>, rows: [Section.Row])?

    init(in section: Section, of kind: ValueKind = .list, state: ByteBuffer?) throws {
        self.section = section
        guard var state else { return }
        count = try state.decodeCount(limit: .max, "count")
        (first, last) = try (Self.place(state), Self.place(state.dropping(12)))
    }

    /// Opens a list that has no record.
    convenience init(finding section: Section) throws {
        try self.init(in: section, state: nil)
        count = try section.count()
        guard count > 0 else { return }
        (first, last) = try (Self.place(section.key(atRank: 0)), Self.place(section.key(atRank: count - 1)))
    }

    var state: ByteBuffer? {
        guard count > 0 else { return nil }
        var state: ByteBuffer = ByteBuffer(capacity: 32)
        state.writeVarint(UInt64(count))
        for place in [first, last] { Self.write(place, to: &state) }
        return state
    }

    func elements(_ range: Range<Int>) throws -> [ByteBuffer] {
        let rows: [Section.Row] = try section.rows(range, of: count, in: bounds)
        recent = (range, rows)
        return rows.map(\.value)
    }

    func search(fromEnd: Bool, while goesOn: (Int, ByteBuffer) -> Bool) throws {
        var position: Int = fromEnd ? count : -1
        try section.scanValues(bounds, isReversed: fromEnd) { element in
            position += fromEnd ? -1 : 1
            return goesOn(position, element)
        }
    }

    func insert(_ new: ArraySlice<ByteBuffer>, at position: Int) throws {
        for element in new { try section.access.check(element: element) }
        var (moved, leastSpacing): (Range<Int>, UInt128) = (position..<position, 1)
        while true {
            let gaps: UInt128 = UInt128(moved.count + new.count + 1)
            let (lower, upper): (UInt128, UInt128) = try room(around: moved, gaps: gaps)
            let spacing: UInt128 = (upper - lower) / gaps
            guard spacing < leastSpacing else {
                return try put(new, at: position, moving: moved, after: lower, spacing: spacing)
            }
            // More and more neighbours move apart, far enough for many further insertions.
            moved = (moved.lowerBound - moved.count - 1..<moved.upperBound + moved.count + 1).clamped(to: 0..<count)
            leastSpacing = 1 << 16
        }
    }

    func replace(at position: Int, by element: ByteBuffer) throws {
        try section.access.check(element: element)
        try section.set(key(at: position), to: element)
        changeCount(by: 0)
    }

    func remove(_ range: Range<Int>) throws {
        defer { changeCount(by: -range.count) }
        guard !range.isEmpty else { return }
        let start = try key(at: range.lowerBound)
        let end = range.count == 1 ? start : try key(at: range.upperBound - 1)
        if range.count == 1 {
            try section.remove(start)
        } else {
            try section.removeAll(in: KeyRange(start: start, end: Self.key(Self.place(end) + 1)))
        }
        if range.lowerBound == 0 {
            first = try Self.place(end)
        } else if range.upperBound == count {
            last = try Self.place(start)
        }
    }

    func remove(at positions: [Int]) throws {
        var rest: ArraySlice<Int> = positions[...]
        while let last = rest.popLast() {
            var first: Int = last
            while rest.last == first - 1 { first = rest.removeLast() }
            try remove(first..<last + 1)
        }
    }

    private var bounds: KeyRange { KeyRange(start: Self.key(first), end: Self.key(last + 1)) }

    private func key(at position: Int) throws -> ByteBuffer {
        if let recent, recent.range.contains(position) { return recent.rows[position - recent.range.lowerBound].key }
        return try section.key(atRank: position, in: bounds)
    }

    /// Returns the places between which some elements can be arranged anew.
    private func room(around range: Range<Int>, gaps: UInt128) throws -> (UInt128, UInt128) {
        if range.upperBound == count { return (last, last + gaps * Self.spacing) }
        if range.lowerBound == 0 { return (first - gaps * Self.spacing, first) }
        return try (Self.place(key(at: range.lowerBound - 1)), Self.place(key(at: range.upperBound)))
    }

    private func put(
        _ new: ArraySlice<ByteBuffer>, at position: Int, moving moved: Range<Int>, after lower: UInt128,
        spacing: UInt128
    ) throws {
        var (elements, place): (ArraySlice<ByteBuffer>, UInt128) = (new, lower)
        if !moved.isEmpty {
            let rows: [Section.Row] = try section.rows(moved, of: count, in: bounds)
            for row in rows { try section.remove(row.key) }
            elements = rows.map(\.value)[...]
            elements.insert(contentsOf: new, at: position - moved.lowerBound)
        }
        for element in elements {
            place += spacing
            try section.set(Self.key(place), to: element)
        }
        (first, last) = (min(first, lower + spacing), max(last, place))
        changeCount(by: new.count)
    }

    private func changeCount(by difference: Int) { (count, isChanged, recent) = (count + difference, true, nil) }

    private static func key(_ place: UInt128) -> ByteBuffer {
        var key: ByteBuffer = ByteBuffer(capacity: 12)
        write(place, to: &key)
        return key
    }

    private static func write(_ place: UInt128, to bytes: inout ByteBuffer) {
        bytes.writeMultipleIntegers(UInt64(truncatingIfNeeded: place >> 32), UInt32(truncatingIfNeeded: place))
    }

    private static func place(_ key: ByteBuffer) throws -> UInt128 {
        var key: ByteBuffer = key
        let high: UInt64 = try key.decodeInteger("place")
        return try UInt128(high) << 32 | UInt128(key.decodeInteger(as: UInt32.self, "place"))
    }
}
