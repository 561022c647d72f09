import StateMachines

/// The pages that a head names, for a check of a group.
package struct GroupCensus {
    /// Those that are there and intact.
    package private(set) var present: Set<PageName> = []
    package private(set) var missing: [PageName] = []
    /// The number of sessions, pins and drafts.
    package let leaseCount: Int

    /// Reads every page of a head, including those of its pins and drafts.
    package init(head bytes: ByteBuffer?, load: (PageName) -> ByteBuffer?) throws(DecodingFailure) {
        let head: GroupHead? = try KnownHead(decoding: bytes).head
        leaseCount = head.map { $0.sessions.all.count + $0.trees.copies.count } ?? 0
        var rest: [PageReference] = head?.trees.tops ?? []
        while let reference = rest.popLast() {
            guard let page = load(reference.name).flatMap({ Page($0, of: reference) }) else {
                missing.append(reference.name)
                continue
            }
            if present.insert(reference.name).inserted { rest += page.children.compactMap(\.reference) }
        }
    }
}
