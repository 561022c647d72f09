import StateMachines

/// Finds pages in the trees of a member's own store. It remembers the children of a few inner pages, without any rows.
struct TreeOutline {
    typealias Child = (start: ByteBuffer, page: PageReference)

    private static let limit: Int = 64

    private var known: [PageName: (height: Int, children: [Child])] = [:]

    mutating func forget(_ page: PageName) { known[page] = nil }

    mutating func remember(_ name: PageName, bytes: consuming ByteBuffer) {
        guard let page = try? Page(decoding: &bytes, skipsRows: true), page.height > 0 else { return }
        // A closure that reads both properties crashes the optimizer of Swift 6.3.
        let children: [Child] = Array(zip(page.children.map(\.start.detached), page.children.compactMap(\.reference)))
        if known.count == Self.limit { known.removeAll(keepingCapacity: true) }
        known[name] = (page.height, children)
    }

    mutating func children(of page: PageReference, in group: some LocalGroup) -> [Child]? {
        if let children = knownChildren(of: page) { return children }
        if let bytes = group.bytes(of: page.name) { remember(page.name, bytes: bytes) }
        return knownChildren(of: page)
    }

    private func knownChildren(of page: PageReference) -> [Child]? {
        guard let entry = known[page.name], entry.height == page.height else { return nil }
        return entry.children
    }

    /// Returns the pages of a tree that it can name without a read, except for some subtrees.
    func knownPages(from top: PageReference, without isLeftOut: (PageName) -> Bool) -> Set<PageName> {
        var names: Set<PageName> = []
        var rest = [top]
        while let page = rest.popLast() {
            guard !isLeftOut(page.name), names.insert(page.name).inserted else { continue }
            for child in knownChildren(of: page) ?? [] { rest.append(child.page) }
        }
        return names
    }

    /// Returns the page of a height to which a key belongs, or the top if that is lower.
    mutating func descend(
        from top: PageReference, toHeight height: Int, at key: ByteBuffer, in group: some LocalGroup
    ) -> PageReference? {
        guard top.height > height else { return top }
        guard let child = children(of: top, in: group)?.last(where: { !key.precedes($0.start) }) else { return nil }
        return descend(from: child.page, toHeight: height, at: key, in: group)
    }

    /// Returns a page and those above it, or `nil` if it is not in a tree.
    mutating func path(
        to page: Page, named name: PageName, below top: PageReference, in group: some LocalGroup
    ) -> [PageName]? {
        guard let key = Self.key(within: page, in: group),
            descend(from: top, toHeight: page.height, at: key, in: group)?.name == name
        else { return nil }
        return stride(from: page.height, through: top.height, by: 1).compactMap {
            descend(from: top, toHeight: $0, at: key, in: group)?.name
        }
    }

    /// Returns a key that leads to a page in every tree that has it.
    private static func key(within page: Page, in group: some LocalGroup) -> ByteBuffer? {
        if !page.rows.isEmpty { return page.rows.key(at: 0) }
        if page.children.count > 1 { return page.children[1].start }
        guard let only = page.children.first?.reference, let bytes = group.bytes(of: only.name) else { return nil }
        return Page(bytes, of: only).flatMap { key(within: $0, in: group) }
    }
}
