import PlantedBugs
import StateMachines

/// One group in a member's own store, which is about to commit a batch.
package protocol LocalGroup {
    /// The head before the batch.
    var earlierHead: ByteBuffer? { get }
    var hasSparedPages: Bool { get }

    /// Returns whether a page is there after the batch. A spared one does not count.
    func has(_ page: PageName) -> Bool
    /// Returns a page that is there before or after the batch, or that was spared.
    func bytes(of page: PageName) -> ByteBuffer?
    /// Returns whether this many further bytes leave all reserves alone.
    func hasRoom(for byteCount: Int) -> Bool
}

/// Keeps a member's last whole state of a group while that member is behind.
///
/// A state is *whole* if the member has all pages of its rows. Heads, pages and deletes arrive in any order, so the
/// keeper judges each batch before its commit, and its effects join that batch. A store without a record of the keeper
/// therefore has a whole state, even after a crash.
package struct GroupKeeper {
    package enum Effect: Equatable {
        /// Record this head as that of the last whole state.
        case keep(head: ByteBuffer)
        /// Record a copy of a page that the batch deletes.
        case spare(PageName, ByteBuffer)
        /// Record that there is not any whole state, and remove the spared pages.
        case keepNothing
        /// Remove all records.
        case release
    }

    private enum State {
        case whole
        case keeping
        /// The member is new to the group, hands it over, or has had no room.
        case keepingNothing
    }

    /// The room that spared pages have to leave.
    private static let marginBytes: Int = 64 << 10

    /// Whether a further call of `decide` has work to do, even without a change.
    package private(set) var isChecking: Bool = false
    private var state: State
    /// The top pages of the member's head, and of its last whole state.
    private var top: PageReference?
    private var wholeTop: PageReference?
    private var isHeadReadable: Bool
    private var deleted: [PageName] = []
    /// Pages of the previous whole state that the last one lacks. Their deletes need no read. Never iterated.
    private var replaced: Set<PageName> = []
    private var isHandingOver: Bool = false
    private var check: WholenessCheck
    private var outline: TreeOutline = TreeOutline()

    /// Begins with what a store has. The record is empty after ``Effect/keepNothing``.
    package init(head: ByteBuffer?, record: ByteBuffer?) {
        let root = head.flatMap { try? GroupHead.outline(of: $0) }
        let kept = record.flatMap { try? GroupHead.outline(of: $0) }
        let isBehind = record != nil && !PlantedBug.restartForgetsKeptState.isPlanted
        state = !isBehind ? .whole : kept == nil ? .keepingNothing : .keeping
        top = root?.children.first?.reference
        wholeTop = (isBehind ? kept : root)?.children.first?.reference
        // The delete of a head would have removed the record.
        isHeadReadable = root != nil || !isBehind
        // It is not known which pages of a kept state were deleted.
        check = WholenessCheck(trusting: isBehind ? nil : wholeTop)
        isChecking = isBehind
    }

    package var isKeeping: Bool { state == .keeping }

    /// Notes that the batch stores a head, or with `nil` removes it.
    package mutating func note(head: ByteBuffer?) {
        let root = head.flatMap { try? GroupHead.outline(of: $0) }
        top = root?.children.first?.reference
        isHeadReadable = root != nil || head == nil
    }

    package mutating func note(stored page: PageName, bytes: ByteBuffer) { outline.remember(page, bytes: bytes) }

    package mutating func note(deleted page: PageName) { deleted.append(page) }

    /// Notes that the batch drops a page because the group has other owners.
    package mutating func noteHandover() { isHandingOver = true }

    /// Returns what has to join a batch after which the store may lack any page. Later batches check that.
    package mutating func noteLoss() -> [Effect] {
        guard state == .whole, top != nil, !PlantedBug.lossLeavesNoRecord.isPlanted else { return [] }
        (state, wholeTop, check, isChecking) = (.keepingNothing, nil, WholenessCheck(trusting: nil), true)
        return [.keepNothing]
    }

    /// Returns what has to join the batch. It checks at most `budget` further inner pages.
    package mutating func decide(in group: some LocalGroup, budget: Int) -> [Effect] {
        guard state != .whole || top != wholeTop || !deleted.isEmpty || isHandingOver else { return [] }
        let mayKeep = !exchange(&isHandingOver, with: false)
        if !mayKeep {
            wholeTop = nil
            check = WholenessCheck(trusting: nil)
        }
        let needed = takeDeletedPagesOfWholeState(in: group)
        let verdict = isHeadReadable ? check.judge(top, in: group, through: &outline, budget: budget) : .lacksPage
        isChecking = verdict == .undecided
        if verdict == .whole {
            if top != wholeTop { replaced = replacedPages() }
            wholeTop = top
            check = WholenessCheck(trusting: top)
            return exchange(&state, with: .whole) == .whole ? [] : [.release]
        }
        guard state != .keepingNothing else { return [] }
        if mayKeep, let effects = keep(needed, in: group) {
            state = .keeping
            return effects
        }
        state = .keepingNothing
        wholeTop = nil
        check = WholenessCheck(trusting: nil)
        return [.keepNothing]
    }

    /// Returns pages of the last whole state that the head lacks, which has just been found whole. The check has
    /// reached the top of each subtree that the two share.
    private func replacedPages() -> Set<PageName> {
        guard let wholeTop else { return [] }
        return outline.knownPages(from: wholeTop) { $0 == top?.name || check.hasReached($0) }
    }

    private mutating func takeDeletedPagesOfWholeState(in group: some LocalGroup) -> [(PageName, ByteBuffer)] {
        var needed: [(PageName, ByteBuffer)] = []
        for name in exchange(&deleted, with: []) {
            check.forget(name)
            outline.forget(name)
            guard !replaced.contains(name), let wholeTop, let bytes = group.bytes(of: name) else { continue }
            var rest = bytes
            guard let page = try? Page(decoding: &rest) else { continue }
            if page.byteCount == 0 {
                // It has closed a gap. No key leads to it, so it may be anywhere.
                check = WholenessCheck(trusting: nil)
            } else {
                guard let path = outline.path(to: page, named: name, below: wholeTop, in: group) else { continue }
                check.distrust(path)
            }
            if !PlantedBug.keptPagesAreDeleted.isPlanted { needed.append((name, bytes)) }
        }
        return needed
    }

    /// Returns the effects that keep the last whole state, or `nil` if there is none or it does not fit.
    private func keep(_ pages: [(PageName, ByteBuffer)], in group: some LocalGroup) -> [Effect]? {
        var effects: [Effect] = pages.map { .spare($0.0, $0.1) }
        var byteCount: Int = pages.reduce(Self.marginBytes) { $0 + $1.1.readableBytes }
        if state == .whole {
            guard let head = group.earlierHead else { return nil }
            effects.insert(.keep(head: head), at: 0)
            byteCount += head.readableBytes
        }
        if group.hasRoom(for: byteCount) { return effects }
        // A head alone frees too little to be worth the loss.
        return effects.isEmpty && !group.hasSparedPages ? [] : nil
    }
}
