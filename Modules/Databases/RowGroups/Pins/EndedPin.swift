import PlantedBugs

/// The pages of a dead tree that other roots still reach.
struct SharedPages {
    /// An earlier pin has all those up to this version.
    let pinnedVersion: UInt64
    /// The tops of the subtrees that a later root has. Never iterated.
    var tops: Set<PageName> = []

    /// Returns whether a page stays, and with it those below, which are never younger.
    func contains(_ page: PageName) -> Bool { page.version <= pinnedVersion || tops.contains(page) }
}

/// Finds out which pages of a pin have to outlast it.
///
/// A page never returns to the group's tree, so only the pin's two neighbours in time matter. The earlier one has those
/// pages that existed by then. The later one is read, as far down as its pages are younger than the pin.
struct EndedPin {
    let top: PageReference
    private(set) var shared: SharedPages
    /// The pages of the later root whose children are not known yet.
    var unread: [PageReference] = []
    private let version: UInt64

    /// Begins with the version of the earlier pin, or 0, and the later root. It is `nil` for a pin without pages.
    init?(_ root: Page, version: UInt64, after earlierVersion: UInt64, before later: Page) {
        guard let top = root.children.first?.reference else { return nil }
        self.top = top
        self.version = version
        shared = SharedPages(pinnedVersion: PlantedBug.endOfPinIgnoresEarlierPin.isPlanted ? 0 : earlierVersion)
        note(later.children.compactMap(\.reference))
    }

    /// Takes pages of the later root.
    mutating func note(_ pages: [PageReference]) {
        for page in pages {
            if page.name.version <= version {
                shared.tops.insert(page.name)
            } else if page.height > 0 {
                unread.append(page)
            }
        }
    }
}
