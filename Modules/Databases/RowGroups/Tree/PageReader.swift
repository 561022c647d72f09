import PlantedBugs
import StateMachines

/// What a runner has learned from other nodes about pages that its own store lacks. Never iterated.
struct FetchedPages: Sendable {
    private static let limit: Int = 256

    var found: [PageReference: Page] = [:]
    /// The pages that a majority of the owners lacks, although the head names them.
    var lost: [PageReference: GroupFailure] = [:]

    /// Returns why a page will not be fetched. Only the programs that need it fail.
    func obstacle(to page: PageReference) -> GroupFailure? {
        guard page != .lost else { return .rowsAreLost }
        return lost[page] ?? (found.count + lost.count < Self.limit ? nil : .rowsAreElsewhere)
    }
}

/// Reads rows for one batch, from the pages that this node has.
final class PageReader {
    /// The first page that has to be fetched. What a program has done since then is void.
    private(set) var missing: PageReference?
    /// Whether a lost page was read as an empty one; `nil` unless that is allowed.
    private var hasSkipped: Bool?
    private var loadCount: Int = 0
    private let cache: PageCache
    private let fetched: FetchedPages
    private let load: (PageName) -> ByteBuffer?
    /// Whether this node's store has a page, if it can tell that without a read.
    var isStored: (PageName) -> Bool = { _ in false }

    init(cache: PageCache, fetched: FetchedPages = FetchedPages(), load: @escaping (PageName) -> ByteBuffer?) {
        self.cache = cache
        self.fetched = fetched
        self.load = load
    }

    /// Whether it has loaded so many pages that the cache may have dropped some. A slice would keep its page in memory,
    /// and a program with scattered keys would have a page for each.
    var outrunsCache: Bool { loadCount > 64 }

    func page(of subtree: Subtree) throws(GroupFailure) -> Page { try shared(subtree.top).page }

    func shared(_ top: Subtree.Top, keepsPage: Bool = true) throws(GroupFailure) -> SharedPage {
        switch top {
        case .changed(let page):
            return page
        case .stored(let reference):
            if let page = cache.page(reference) { return page }
            if let page = fetched.found[reference] ?? load(reference.name).flatMap({ Page($0, of: reference) }) {
                loadCount += 1
                if keepsPage { cache.insert(page, as: reference) }
                return SharedPage(page)
            }
            if PlantedBug.missingPageIsEmpty.isPlanted, reference.height == 0 { return SharedPage(Page()) }
            if let failure = fetched.obstacle(to: reference) {
                guard failure.kind == .damaged, hasSkipped != nil else { throw failure }
                hasSkipped = true
                return SharedPage(Page())
            }
            missing = missing ?? reference
            throw .rowsAreElsewhere
        }
    }

    /// Reads as if lost pages were empty, and tells whether there was none.
    func skippingLoss<Value, Failure: Error>(_ read: () throws(Failure) -> Value) throws(Failure)
        -> (value: Value, isWhole: Bool)
    {
        let outer: Bool? = hasSkipped
        defer { hasSkipped = outer }
        hasSkipped = false
        let value = try read()
        return (value, hasSkipped == false)
    }

    func pageUnlessLost(of subtree: Subtree) throws(GroupFailure) -> Page? {
        let found = try skippingLoss { () throws(GroupFailure) in try page(of: subtree) }
        return found.isWhole ? found.value : nil
    }

    func value(for key: ByteBuffer, in page: Page) throws(GroupFailure) -> ByteBuffer? {
        let place: (index: Int, isFound: Bool) = page.rows.search(key)
        return place.isFound ? page.rows.value(at: place.index) : try value(for: key, below: page)
    }

    func value(for key: ByteBuffer, below parent: Page) throws(GroupFailure) -> ByteBuffer? {
        var children = parent.children
        while let index = children.child(for: key) {
            let current = try shared(children[index].top)
            let place = current.page.rows.search(key)
            if place.isFound { return current.page.rows.value(at: place.index) }
            children = current.page.children
        }
        return nil
    }

    /// Returns the number of rows before a key, or of all rows.
    func rank(of key: ByteBuffer?, in current: Page) throws(GroupFailure) -> Int {
        let own: Int = current.rows.rowCount(of: key.map { 0..<current.rows.search($0).index } ?? current.rows.indices)
        guard let key, let index = current.children.child(for: key) else {
            return current.children.reduce(own) { $0 + $1.rowCount }
        }
        return try current.children[..<index].reduce(own) { $0 + $1.rowCount }
            + rank(of: key, in: page(of: current.children[index]))
    }

    /// Returns a key near the row with a rank, and the number of rows from that key up to that row.
    func approach(rank: Int, in root: Page) throws(GroupFailure) -> (key: ByteBuffer, distance: Int) {
        var (current, path): (Page, [PackedRows]) = (root, [root.rows])
        var place: (key: ByteBuffer, distance: Int) = (ByteBuffer(), rank)
        func advance(to key: ByteBuffer, passing lowerRows: Int) -> Bool {
            let passed: KeyRange = KeyRange(start: place.key, end: key)
            let count: Int = path.reduce(lowerRows) { $0 + $1.rowCount(of: $1.indices(in: passed)) }
            guard count <= place.distance else { return false }
            place = (key, place.distance - count)
            return true
        }
        var end: ByteBuffer?
        while !current.children.isEmpty {
            var index: Int = 0
            while index + 1 < current.children.count,
                advance(to: current.children[index + 1].start, passing: current.children[index].rowCount)
            {
                index += 1
            }
            end = current.range(ofChild: index).end ?? end
            current = try page(of: current.children[index])
            path.append(current.rows)
        }
        for layer in path.reversed() {
            var rest: Range<Int> = layer.indices(in: KeyRange(start: place.key, end: end))
            while !rest.isEmpty {
                let middle: Int = rest.lowerBound + rest.count / 2
                rest =
                    advance(to: layer.key(at: middle), passing: 0)
                    ? middle + 1..<rest.upperBound : rest.lowerBound..<middle
            }
        }
        return place
    }

    /// Passes each key of a range with its newest value, or `nil` if it is removed, until `visit` returns false.
    func scan(_ range: KeyRange, isReversed: Bool, in root: Page, visit: RangeScan.Visit) throws(GroupFailure) {
        var scan = RangeScan(of: range, isReversed: isReversed, reader: self)
        try scan.run(in: root, visit: visit)
    }
}

extension KeyRange {
    package static let all: KeyRange = KeyRange(start: ByteBuffer(), end: nil)

    /// Returns the keys that are in both ranges, if there are any.
    package func overlap(with other: KeyRange) -> KeyRange? {
        let both: KeyRange = (other.end.map(before) ?? self).from(other.start)
        return both.end.map(both.start.precedes) ?? true ? both : nil
    }
}
