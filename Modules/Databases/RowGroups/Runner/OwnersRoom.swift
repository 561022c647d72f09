import StateMachines

/// What a runner has learned from refusals about the room at the group's owners.
///
///     ample ──refused──► the part for work ──refused, also after pauses──► the part for removals
///       ▲                        └───────────────── a few ticks ──────────────────┤
///       └───────── a page is written without the reserve ───────── doubtful ◄─────┘
struct OwnersRoom {
    struct Shortage: Sendable {
        let failure: GroupFailure
        /// The first part of the reserve that is not known to be used up.
        var part: ReservePart = .work
    }

    private static let pauseLimit: Int = 4

    private(set) var shortage: Shortage?
    /// Whether batches wait for the next tick. Each swap leaves garbage, and compaction may be behind.
    private(set) var isPaused: Bool = false
    /// The ticks until a batch tries again to do without the reserve.
    private var ticks: Int = 0
    private var hasSoughtRoom: Bool = false
    /// How often each part, or the room beside the reserve, has refused a batch since it has last taken a page.
    private var refusals: [ReservePart?: Int] = [:]

    /// Where rows may only be added together with a page. A head shows nothing, because only its proposer refuses it.
    /// Producers could otherwise fill the head again and again, for removals to flush.
    var doubted: [ReservePart?] { refusals.isEmpty ? [] : [nil, ReservePart.work].filter { refusals[$0] != nil } }

    mutating func tick() {
        isPaused = false
        hasSoughtRoom = false
        if ticks > 0 { ticks -= 1 } else { shortage = nil }
    }

    /// Returns whether to try to make room now: once in each tick of a shortage.
    mutating func seekRoom() -> Bool { shortage != nil && !exchange(&hasSoughtRoom, with: true) }

    /// Notes that a batch has not fitted into a part of the reserve, or beside it. Returns whether to run it again.
    mutating func noteRefusal(_ failure: GroupFailure, of part: ReservePart?, forTicks count: Int) -> Bool {
        ticks = count
        refusals[part, default: 0] += 1
        shortage = shortage ?? Shortage(failure: failure)
        guard let part else { return true }
        isPaused = refusals[part, default: 0] <= Self.pauseLimit
        if !isPaused { shortage?.part = .removal }
        return isPaused || part == .work
    }

    /// Notes that the pages of a batch have fitted.
    mutating func notePages(in part: ReservePart?) {
        if part == nil { self = OwnersRoom() } else { refusals[part] = nil }
    }
}
