import StateMachines

/// A walk through some pages of a tree, which finds its *gaps*: the ranges of keys that belong to lost pages.
package struct GapSearch {
    /// The leaves of one walk, because clients wait while it runs. A lost one counts more: it takes several rounds.
    private static let budget: Int = 32
    private static let costOfGap: Int = 4

    package private(set) var gaps: [KeyRange] = []
    /// The key at which a further walk has to begin, if this one has not reached the end of its range.
    package private(set) var next: ByteBuffer?
    private var cost: Int = 0
    private let range: KeyRange
    private let reader: PageReader

    init(of range: KeyRange, in root: Page, reader: PageReader) throws(GroupFailure) {
        self.range = range
        self.reader = reader
        try walk(below: root, within: .all)
    }

    private mutating func walk(below parent: Page, within bounds: KeyRange) throws(GroupFailure) {
        for index in parent.children.indices where next == nil {
            guard let own = bounds.overlap(with: parent.range(ofChild: index)), own.overlap(with: range) != nil else {
                continue
            }
            if cost >= Self.budget {
                next = own.start
            } else if let child = try reader.pageUnlessLost(of: parent.children[index]) {
                if child.height == 0 { cost += 1 } else { try walk(below: child, within: own) }
            } else {
                gaps.append(own)
                cost += Self.costOfGap
            }
        }
    }
}
