import PlantedBugs
import StateMachines

/// Finds out whether a store has all pages of a tree. It reads only inner pages, and skips the subtrees that it has
/// checked before or that a whole tree shares. So it can go on in steps while the tree changes.
struct WholenessCheck {
    enum Verdict {
        case whole, lacksPage, undecided
    }

    /// The top of a tree that was whole.
    private let trusted: PageReference?
    /// The pages of that tree that were deleted since, and those above them.
    private var distrusted: Set<PageName> = []
    /// The inner pages that were found whole, and for each child the page whose verdict rests on it.
    private var whole: Set<PageName> = []
    private var parents: [PageName: PageName] = [:]
    private var budget: Int = 0

    init(trusting top: PageReference?) { trusted = top }

    /// Returns whether a page is the child of one that was found whole.
    func hasReached(_ page: PageName) -> Bool { parents[page] != nil }

    /// Withdraws the verdicts that rest on a page.
    mutating func forget(_ page: PageName) {
        whole.remove(page)
        if let parent = parents.removeValue(forKey: page) { forget(parent) }
    }

    /// Takes the path to a deleted page of the trusted tree.
    mutating func distrust(_ path: [PageName]) {
        distrusted.formUnion(path)
        for page in path { forget(page) }
    }

    /// Judges a tree, unless that takes more than `budget` further inner pages.
    mutating func judge(
        _ top: PageReference?, in group: some LocalGroup, through outline: inout TreeOutline, budget: Int
    ) -> Verdict {
        guard let top else { return .whole }
        self.budget = budget
        return judge(top, from: ByteBuffer(), in: group, through: &outline)
    }

    private mutating func judge(
        _ page: PageReference, from start: ByteBuffer, in group: some LocalGroup, through outline: inout TreeOutline
    ) -> Verdict {
        guard !whole.contains(page.name) else { return .whole }
        if let trusted, !distrusted.contains(page.name),
            outline.descend(from: trusted, toHeight: page.height, at: start, in: group) == page
        {
            return .whole
        }
        guard group.has(page.name) else { return .lacksPage }
        guard page.height > 0, !PlantedBug.topPageCountsAsWhole.isPlanted else { return .whole }
        guard budget > 0 else { return .undecided }
        guard let children = outline.children(of: page, in: group) else { return .lacksPage }
        for (index, child) in children.enumerated() {
            let verdict = judge(child.page, from: index == 0 ? start : child.start, in: group, through: &outline)
            guard verdict == .whole else { return verdict }
        }
        for child in children {
            if let earlier = parents.updateValue(page.name, forKey: child.page.name) { forget(earlier) }
        }
        whole.insert(page.name)
        budget -= 1
        return .whole
    }
}
