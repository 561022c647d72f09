import StateMachines

/// A walk through some pages of a tree, which fails if one is lost. It keeps the two lowest levels out of the cache.
struct PageCheck {
    /// The size from which it begins no further leaf, because clients wait while it runs.
    private static let byteTarget: Int = 256 << 10
    /// What the lookup of a name counts.
    private static let nameBytes: Int = 512

    /// The key at which a further walk has to begin, if this one has not reached the end.
    private(set) var next: ByteBuffer?
    private var byteCount: Int = 0
    private var hasPassedLeaf: Bool = false
    private let rest: KeyRange
    private let readsLeaves: Bool
    private let reader: PageReader

    init(from start: ByteBuffer, in root: Page, readsLeaves: Bool, reader: PageReader) throws(GroupFailure) {
        rest = KeyRange(start: start, end: nil)
        self.readsLeaves = readsLeaves
        self.reader = reader
        try walk(below: root, within: .all)
    }

    private mutating func walk(below parent: Page, within bounds: KeyRange) throws(GroupFailure) {
        for (index, child) in parent.children.enumerated() where next == nil {
            guard let own = bounds.overlap(with: parent.range(ofChild: index)), own.overlap(with: rest) != nil else {
                continue
            }
            guard byteCount < Self.byteTarget || !hasPassedLeaf else { return next = own.start.detached }
            if !readsLeaves, let leaf = child.reference, leaf.height == 0, reader.isStored(leaf.name) {
                (byteCount, hasPassedLeaf) = (byteCount + Self.nameBytes, true)
                continue
            }
            let isLow: Bool = child.reference?.height ?? 0 < 2
            let page: Page = try reader.shared(child.top, keepsPage: !isLow).page
            if isLow { byteCount += page.rows.bytes.readableBytes + Self.nameBytes }
            if page.height == 0 { hasPassedLeaf = true } else { try walk(below: page, within: own) }
        }
    }
}
