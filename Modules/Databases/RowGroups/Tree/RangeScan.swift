import StateMachines

/// One pass over a range of a tree. It searches each page once, and keeps a cursor in those with entries in the range.
struct RangeScan {
    /// Gets a key with its newest value, or `nil` if it is removed, and returns whether the scan goes on.
    typealias Visit = (ByteBuffer, ByteBuffer?) throws(GroupFailure) -> Bool

    private struct Cursor {
        let rows: PackedRows
        /// The entries that belong to the current leaf.
        var due: Range<Int> = 0..<0
        /// The entries that belong to later leaves.
        var rest: Range<Int>
    }

    private let range: KeyRange
    private let isReversed: Bool
    private let reader: PageReader
    /// From the root downwards, so the first entry with a key is the newest.
    private var cursors: [Cursor] = []

    init(of range: KeyRange, isReversed: Bool, reader: PageReader) {
        self.range = range
        self.isReversed = isReversed
        self.reader = reader
    }

    mutating func run(in root: Page, visit: Visit) throws(GroupFailure) {
        guard range.end.map(range.start.precedes) ?? true, try descend(into: root, visit: visit) else { return }
        _ = try advance(to: nil, visit: visit)
    }

    /// Visits all leaves below a page but the last, whose bound only a page above knows. Returns whether to go on.
    private mutating func descend(into page: Page, visit: Visit) throws(GroupFailure) -> Bool {
        let own = page.rows.indices(in: range)
        if !own.isEmpty { cursors.append(Cursor(rows: page.rows, rest: own)) }
        var children = page.children.overlapping(range)
        while let index = isReversed ? children.popLast() : children.popFirst() {
            guard try descend(into: reader.shared(page.children[index].top).page, visit: visit) else { return false }
            if children.isEmpty { break }
            guard try advance(to: page.children[isReversed ? index : index + 1].start, visit: visit) else {
                return false
            }
        }
        return true
    }

    /// Visits the entries on this side of a bound between two leaves, or all. Returns whether to go on.
    private mutating func advance(to bound: ByteBuffer?, visit: Visit) throws(GroupFailure) -> Bool {
        for index in cursors.indices {
            let rest = cursors[index].rest
            let split = bound.map { cursors[index].rows.search($0).index } ?? (isReversed ? 0 : .max)
            let lower = (0..<split).clamped(to: rest)
            let upper = lower.upperBound..<rest.upperBound
            cursors[index].due = isReversed ? upper : lower
            cursors[index].rest = isReversed ? lower : upper
        }
        while let next = nextCursor() {
            let entry = cursors[next].rows.entry(at: front(of: next))
            guard try visit(entry.key, entry.value) else { return false }
            step(next)
        }
        cursors.removeAll { $0.rest.isEmpty }
        return true
    }

    /// Returns the cursor whose entry comes next, and moves the others past the entries that it hides.
    private mutating func nextCursor() -> Int? {
        var next: Int?
        for index in cursors.indices where !cursors[index].due.isEmpty {
            guard let best = next else {
                next = index
                continue
            }
            let sign = cursors[index].rows.compare(at: front(of: index), with: cursors[best].rows, at: front(of: best))
            if sign == 0 { step(index) } else if (sign > 0) == isReversed { next = index }
        }
        return next
    }

    private func front(of cursor: Int) -> Int {
        isReversed ? cursors[cursor].due.upperBound - 1 : cursors[cursor].due.lowerBound
    }

    private mutating func step(_ cursor: Int) {
        _ = isReversed ? cursors[cursor].due.popLast() : cursors[cursor].due.popFirst()
    }
}
