import StateMachines

/// Tests the owners' room with a page that no head names, while an archive pin may keep garbage.
///
/// A runner learns of a full disk only from refusals. It gets none if its group is idle, or is cleared to make room.
struct RoomProbe {
    /// The ticks for which such a pin has lasted since a page was last written.
    private var ticks: Int = 0
    private var isUrgent: Bool = false
    private var pending: (call: UInt64, page: PageName)?

    mutating func note(committed proposal: BatchResult.Proposal) {
        if !proposal.pages.isEmpty { ticks = 0 } else if !proposal.garbage.isEmpty { isUrgent = true }
    }

    mutating func tick(with head: GroupHead?, _ context: inout GroupContext) {
        guard pending == nil else { return }
        guard let head, head.trees.copies.contains(where: Self.mayKeepGarbage) else { return self = RoomProbe() }
        ticks += 1
        guard isUrgent || ticks > context.limits.sweepTicks else { return }
        let page = PageName(head: head.id, version: head.version, number: context.generator.next())
        pending = (context.call(.writePage(page, ByteBuffer(repeating: 0, count: context.limits.headBytes))), page)
    }

    /// Returns the page to delete, if a call that has ended was the probe's.
    mutating func end(_ call: UInt64) -> PageName? {
        guard let pending, pending.call == call else { return nil }
        self = RoomProbe()
        return pending.page
    }

    private static func mayKeepGarbage(_ copy: GroupTrees.Copy) -> Bool {
        copy.isArchivePin && copy.record?.state != .current && copy.root.height > 0
    }
}
