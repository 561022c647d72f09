import PlantedBugs
import StateMachines

/// Finds the rows in which two trees differ, without walking through the subtrees that they share.
///
/// It descends in both trees, the higher one first, and takes the buffered changes along as a flush would. Where both
/// reach the same subtree, or their leaves, only the keys of the entries in hand can differ.
struct TreeComparison {
    private let reader: PageReader
    private let limits: GroupLimits
    /// The pages that it has opened, and the rows that it has looked up.
    private var cost: Int = 0

    init(reader: PageReader, limits: GroupLimits) {
        self.reader = reader
        self.limits = limits
    }

    /// Passes the differing keys of a range with their new values. Returns the key at which to go on, if any is left.
    mutating func run(in range: KeyRange, from old: Page, to new: Page, visit: RangeScan.Visit) throws(GroupFailure)
        -> ByteBuffer?
    {
        guard range.contains(range.start), let next = try descend(in: range, old, new, visit) else { return nil }
        return range.contains(next) ? next : nil
    }

    private var isExhausted: Bool { cost >= limits.comparisonSteps }

    /// Compares a range, in parts that belong to one child of each page. Returns a key if it has stopped there.
    private mutating func descend(in range: KeyRange, _ old: Page, _ new: Page, _ visit: RangeScan.Visit)
        throws(GroupFailure) -> ByteBuffer?
    {
        var rest = range
        while true {
            var part = rest
            let oldChild = Self.firstChild(of: old, narrowing: &part)
            let newChild = Self.firstChild(of: new, narrowing: &part)
            let stop: ByteBuffer?
            if Self.isShared(oldChild, newChild) {
                stop = try compareEntries(in: part, old, new, visit)
            } else {
                let lowerOld = try old.height < new.height ? old : open(oldChild, of: old, in: part)
                let lowerNew = try new.height < old.height ? new : open(newChild, of: new, in: part)
                stop = try descend(in: part, lowerOld, lowerNew, visit)
            }
            guard stop == nil, let next = part.end, next != range.end else { return stop }
            if isExhausted { return next }
            rest.start = next
        }
    }

    /// Returns a child with only the entries of a range, to which those of its parent are applied.
    private mutating func open(_ child: Subtree.Top?, of parent: Page, in range: KeyRange) throws(GroupFailure) -> Page
    {
        guard let child else { preconditionFailure("a page at height \(parent.height) has no child") }
        var page = try reader.shared(child).page
        cost += 1 + page.rows.bytes.readableBytes / limits.pageBytes
        page.rows = page.rows[page.rows.indices(in: range)]
        page.rows.merge(parent.rows[parent.rows.indices(in: range)])
        return page
    }

    /// Compares a range for which two pages have the same rows below them. Returns a key if it has stopped there.
    private mutating func compareEntries(in range: KeyRange, _ old: Page, _ new: Page, _ visit: RangeScan.Visit)
        throws(GroupFailure) -> ByteBuffer?
    {
        if PlantedBug.comparisonSkipsBuffers.isPlanted, new.height > 0 { return nil }
        var olds = old.rows.indices(in: range)
        var news = new.rows.indices(in: range)
        while !olds.isEmpty || !news.isEmpty {
            let sign: Int =
                olds.isEmpty || news.isEmpty
                ? news.count - olds.count : old.rows.compare(at: olds.lowerBound, with: new.rows, at: news.lowerBound)
            let key = sign < 0 ? old.rows.key(at: olds.lowerBound) : new.rows.key(at: news.lowerBound)
            let before = try value(for: key, at: sign <= 0 ? olds.popFirst() : nil, in: old)
            let after = try value(for: key, at: sign >= 0 ? news.popFirst() : nil, in: new)
            let goesOn = try before == after ? true : visit(key, after)
            // It stops only after a lookup, or it would open the same pages again for each of their entries.
            if !goesOn || isExhausted && sign != 0 && new.height > 0 {
                return range.after(key, isReversed: false).start
            }
        }
        return nil
    }

    /// Returns the value of a page's entry, or without one, that of the row below the page.
    private mutating func value(for key: ByteBuffer, at entry: Int?, in page: Page) throws(GroupFailure) -> ByteBuffer?
    {
        if let entry { return page.rows.value(at: entry) }
        guard page.height > 0 else { return nil }
        let value = try reader.value(for: key, below: page)
        cost += 1 + (value?.readableBytes ?? 0) / limits.pageBytes
        return value
    }

    /// Returns the child in which a range begins, and ends the range with that child.
    private static func firstChild(of page: Page, narrowing range: inout KeyRange) -> Subtree.Top? {
        guard let index = page.children.child(for: range.start) else { return nil }
        if let end = page.range(ofChild: index).end { range = range.before(end) }
        return page.children[index].top
    }

    private static func isShared(_ old: Subtree.Top?, _ new: Subtree.Top?) -> Bool {
        if case .changed(let left) = old, case .changed(let right) = new { left === right } else { old == new }
    }
}
