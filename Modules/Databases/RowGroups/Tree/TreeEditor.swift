import PlantedBugs
import StateMachines

/// A stored page that a tree no longer has.
struct Garbage: Equatable, Sendable {
    let page: PageReference
    /// Whether the same holds for all pages below it.
    let isWhole: Bool
    /// The size of its entries, if a new page takes its place.
    var rewrittenBytes: Int = 0
}

/// Changes trees in memory. It copies each stored page that it touches, so earlier roots stay as they are. After a
/// failure, the root that it was given must not be used.
struct TreeEditor {
    /// What two planted bugs have in common: large rows are removed one by one, and count against the limit.
    static var areRemovalsCostly: Bool {
        PlantedBug.expiryIgnoresItsRoom.isPlanted || PlantedBug.tableIsDroppedInOneStep.isPlanted
    }

    /// Whether changes stay in the root even if that is full.
    var holdsChanges: Bool = false
    private(set) var garbage: [Garbage] = []
    /// The size of what it was given and has copied.
    private(set) var byteCount: Int = 0
    /// The part of that which it has removed or replaced again. It does not count against the limit.
    private var freedBytes: Int = 0
    private let reader: PageReader
    private let limits: GroupLimits

    init(reader: PageReader, limits: GroupLimits) {
        self.reader = reader
        self.limits = limits
    }

    /// Sets a row, or with `nil` removes it, and returns its earlier value. A row that only the root has leaves no
    /// trace, so a short queue never reaches a page.
    mutating func set(_ key: ByteBuffer, to value: ByteBuffer?, in root: inout Page) throws(GroupFailure) -> ByteBuffer?
    {
        let (index, isFound): (Int, Bool) = root.rows.search(key)
        let wasHiding: Bool = isFound && root.rows.isHiding(at: index)
        let older: ByteBuffer? = !isFound || wasHiding && value == nil ? try reader.value(for: key, below: root) : nil
        let earlier: ByteBuffer? = isFound ? root.rows.value(at: index) : older
        guard value != nil || earlier != nil else { return nil }
        let change: PackedRows =
            value.map { PackedRows(key: key, value: $0, isHiding: wasHiding || older != nil) }
            ?? older.map { PackedRows(removing: key, hiding: $0.readableBytes) } ?? PackedRows()
        try replace(index..<index + (isFound ? 1 : 0), by: change, in: &root)
        return earlier
    }

    /// Removes the rows of a range, which the caller has just read, without searching for each of them again.
    mutating func remove(_ rows: [GroupRows.Row], of range: KeyRange, in root: inout Page) throws(GroupFailure) {
        let own = root.rows.indices(in: range)
        guard !own.isEmpty else { return try replace(own, by: PackedRows(removing: rows), in: &root) }
        for row in rows { _ = try set(row.key, to: nil, in: &root) }
    }

    /// Removes a range. It reads and copies only the pages at its two ends, and their neighbours.
    mutating func remove(_ range: KeyRange, in root: inout Page) throws(GroupFailure) {
        try cut(range, from: &root)
        try settle(root: &root)
    }

    /// Replaces the lost page of a gap, if it is still there, by a leaf with the newer rows that the pages above it
    /// have. It joins no pages, because the neighbours may be lost too.
    mutating func close(_ gap: KeyRange, in root: inout Page) throws(GroupFailure) {
        var leaf = Page()
        let reader = self.reader
        let found = try reader.skippingLoss { () throws(GroupFailure) in
            try reader.scan(gap, isReversed: false, in: root) { key, value in
                if let value { leaf.rows.append(0..<1, of: PackedRows(key: key, value: value)) }
                return true
            }
        }
        if PlantedBug.gapTakesNewerRows.isPlanted { leaf = Page() }
        if !found.isWhole { try replace(gap, by: leaf, below: &root, within: .all) }
    }

    private mutating func replace(_ gap: KeyRange, by leaf: Page, below parent: inout Page, within bounds: KeyRange)
        throws(GroupFailure)
    {
        guard let index = parent.children.child(for: gap.start),
            let own = bounds.overlap(with: parent.range(ofChild: index))
        else { throw .rowsAreLost }
        var child = leaf
        if own == gap, try reader.pageUnlessLost(of: parent.children[index]) == nil {
            drop(parent.children[index])
            for height in 1..<parent.height { child = Page(height: height, children: [Subtree(child)]) }
        } else {
            child = try open(parent.children[index])
            try replace(gap, by: leaf, below: &child, within: own)
        }
        parent.rows.remove(parent.rows.indices(in: gap))
        parent.replace(index...index, with: [Subtree(child)])
    }

    private mutating func replace(_ entries: Range<Int>, by change: PackedRows, in root: inout Page)
        throws(GroupFailure)
    {
        freedBytes += root.rows.byteCount(of: entries)
        try count(change)
        root.rows.replace(entries, by: change)
        guard root.rows.weight(of: root.rows.indices) > limits.headBytes, !holdsChanges else { return }
        if root.children.isEmpty { (root.height, root.children) = (1, [Subtree(Page())]) }
        let isStacked = try stackHasRoom(for: root)
        if isStacked, root.children[0].reference != nil {
            root.children = [Subtree(Page(height: root.height, children: root.children))]
            root.height += 1
        }
        try push(toChild: 0, of: &root)
        if !isStacked { try settle(root: &root) }
    }

    /// Returns whether the root's changes can join the *stack*: the pages with one child at the top of the tree. That
    /// rewrites no page. Together they keep to the limits of one buffer, so the space of a group follows its rows.
    ///
    /// Stacks at each level would save more bytes, but a read would search two to three times as many pages.
    private func stackHasRoom(for root: Page) throws(GroupFailure) -> Bool {
        var weight = root.rows.weight(of: root.rows.indices)
        var below = root.children[0]
        for _ in 0..<limits.stackPages {
            guard weight <= min(limits.pageBytes, below.byteCount / 4) else { break }
            let page = try reader.page(of: below)
            // A page that the batch has changed is written anyway.
            guard page.children.count == 1 else { return below.reference != nil }
            weight += page.rows.weight(of: page.rows.indices)
            below = page.children[0]
        }
        return false
    }

    /// Moves the changes for one child into it.
    private mutating func push(toChild index: Int, of parent: inout Page) throws(GroupFailure) {
        let moved: Range<Int> = parent.rows.indices(in: parent.range(ofChild: index))
        var child: Page = try open(parent.children[index])
        let before: Int = child.rows.bytes.readableBytes + parent.rows.byteCount(of: moved)
        child.rows.merge(parent.rows[moved])
        freedBytes += before - child.rows.bytes.readableBytes
        parent.rows.remove(PlantedBug.flushDropsOtherChanges.isPlanted ? parent.rows.indices : moved)
        parent.replace(index...index, with: try settle(child))
    }

    private mutating func cut(_ range: KeyRange, from page: inout Page) throws(GroupFailure) {
        let removed: Range<Int> = page.rows.indices(in: range)
        freedBytes += page.rows.byteCount(of: removed)
        page.rows.remove(removed)
        let bounds: [KeyRange] = page.children.indices.map(page.range)
        for (index, own) in bounds.enumerated().reversed() {
            guard var part = range.overlap(with: own) else { continue }
            // A child does not know its own bounds.
            if part.start == own.start { part.start = ByteBuffer() }
            if part.end == own.end { part.end = nil }
            if part == .all {
                drop(page.children[index])
                page.replace(index...index, with: [])
            } else {
                var child: Page = try reader.page(of: page.children[index])
                // The neighbour of a range may be a large row.
                if child.height == 0, child.rows.indices(in: part).isEmpty { continue }
                try retire(page.children[index], child)
                try cut(part, from: &child)
                page.replace(index...index, with: try settle(child))
            }
        }
    }

    /// Brings a changed page within its limits, and returns the pages of the same height that take its place.
    private mutating func settle(_ changed: Page) throws(GroupFailure) -> [Subtree] {
        var page: Page = changed
        guard page.height > 0 else { return page.leaves(byteLimit: limits.pageBytes) }
        repeat {
            if page.children.isEmpty {
                page.children = [Subtree(Page(height: page.height - 1))]
                try push(toChild: 0, of: &page)
            }
            while let index = page.overdueChild(byteLimit: limits.pageBytes) { try push(toChild: index, of: &page) }
            try joinSmallChildren(of: &page)
        } while page.children.isEmpty && !page.rows.isEmpty
        return page.branches(fanout: limits.fanout)
    }

    /// Adds or removes levels until the root has at most one child, which is a leaf or has several. So a
    /// change of the stack's top page ends the stack.
    private mutating func settle(root: inout Page) throws(GroupFailure) {
        while root.children.count > 1 {
            root.children = Page(height: root.height, children: root.children).branches(fanout: limits.fanout)
            root.height += 1
        }
        if var top = root.children.first?.changed, top.children.count == 1 {
            try push(toChild: 0, of: &top)
            (root.height, root.children) = (top.height, top.children)
            return try settle(root: &root)
        }
        if root.children.isEmpty { root.height = 0 }
    }

    private mutating func joinSmallChildren(of parent: inout Page) throws(GroupFailure) {
        for index in parent.children.indices.reversed() where parent.children.count > max(index, 1) {
            guard let child = parent.children[index].changed else { continue }
            let first: Int = min(index, parent.children.count - 2)
            let (left, right): (Subtree, Subtree) = (parent.children[first], parent.children[first + 1])
            let isSmall: Bool =
                child.height == 0
                ? child.byteCount < limits.pageBytes / 4 && left.byteCount + right.byteCount <= limits.pageBytes
                : child.children.count < 2
            guard isSmall else { continue }
            var (joined, second): (Page, Page) = (try open(left), try open(right))
            if !second.children.isEmpty { second.children[0].start = right.start }
            joined.rows.append(second.rows.indices, of: second.rows)
            joined.children += second.children
            parent.replace(first...first + 1, with: try settle(joined))
        }
    }

    /// Returns a page that is about to be replaced.
    private mutating func open(_ subtree: Subtree) throws(GroupFailure) -> Page {
        let page: Page = try reader.page(of: subtree)
        try retire(subtree, page)
        return page
    }

    private mutating func retire(_ subtree: Subtree, _ page: Page) throws(GroupFailure) {
        guard let reference = subtree.reference else { return }
        garbage.append(Garbage(page: reference, isWhole: false, rewrittenBytes: page.rows.bytes.readableBytes))
        try count(page.rows)
    }

    private mutating func drop(_ subtree: Subtree) {
        switch subtree.top {
        case .stored(let reference): garbage.append(Garbage(page: reference, isWhole: true))
        case .changed(let shared):
            freedBytes += shared.page.rows.bytes.readableBytes
            for child in shared.page.children { drop(child) }
        }
    }

    private mutating func count(_ rows: PackedRows) throws(GroupFailure) {
        byteCount += rows.bytes.readableBytes
        guard byteCount - (Self.areRemovalsCostly ? 0 : freedBytes) <= limits.programBytes else {
            throw .tooLarge("the change", limit: limits.programBytes)
        }
    }
}

extension Page {
    /// Returns the child with the most changes if the buffer is full, or else one of which a quarter is removed.
    fileprivate func overdueChild(byteLimit: Int) -> Int? {
        let changes: [Range<Int>] = children.indices.map { rows.indices(in: range(ofChild: $0)) }
        let hidden: [Int] = changes.map(rows.hiddenBytes)
        let weights: [Int] = zip(changes, hidden).map { rows.byteCount(of: $0) + $1 }
        if weights.reduce(0, +) > byteLimit { return weights.indices.max { weights[$0] < weights[$1] } }
        return children.indices.first { hidden[$0] > children[$0].byteCount / 4 }
    }

    /// Splits a leaf into parts of about the same size.
    fileprivate func leaves(byteLimit: Int) -> [Subtree] {
        guard byteCount > byteLimit else { return isEmpty ? [] : [Subtree(self)] }
        let share: Int = byteCount / (byteCount / byteLimit + 1)
        var (parts, first): ([Subtree], Int) = ([], 0)
        for end in 1...rows.indices.count
        where end == rows.indices.count || rows.byteCount(of: first..<end) > share
            || rows.byteCount(of: first..<end + 1) > byteLimit
        {
            parts.append(
                Subtree(Page(rows: rows[first..<end]), start: first == 0 ? ByteBuffer() : separator(at: first)))
            first = end
        }
        return parts
    }

    /// Returns the shortest start of an entry's key that follows the key before it.
    private func separator(at index: Int) -> ByteBuffer {
        let (before, key): (ByteBuffer, ByteBuffer) = (rows.key(at: index - 1), rows.key(at: index))
        let common: Int = zip(before.readableBytesView, key.readableBytesView).prefix { $0 == $1 }.count
        return ByteBuffer(bytes: key.readableBytesView.prefix(common + 1))
    }

    /// Splits any other page into parts with about the same number of children.
    fileprivate func branches(fanout: Int) -> [Subtree] {
        guard children.count > fanout else { return isEmpty ? [] : [Subtree(self)] }
        let count: Int = (children.count + fanout - 1) / fanout
        return (0..<count).map { number in
            let own: Range<Int> = children.count * number / count..<children.count * (number + 1) / count
            let keys: KeyRange = KeyRange(
                start: children[own.lowerBound].start, end: range(ofChild: own.upperBound - 1).end)
            var part: Page = Page(height: height, rows: rows[rows.indices(in: keys)], children: Array(children[own]))
            part.children[0].start = ByteBuffer()
            return Subtree(part, start: keys.start)
        }
    }
}
