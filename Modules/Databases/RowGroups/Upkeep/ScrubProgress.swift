import StateMachines

/// How far the scrub has read one group, what it has found, and when it goes on.
struct ScrubProgress {
    static let interval: Duration = .seconds(3600)
    /// A large group rests this many times as long as its pass has taken.
    private static let restFactor: Int = 9
    private static let longestRest: Duration = .seconds(86_400)
    private static let retryDelay: Duration = .seconds(3)
    /// How long the own copy of a large group may be behind, before the missing pages are looked for.
    private static let catchUpTime: Duration = .seconds(30)

    /// Whether rows were found to be lost. Only a pass that has read all rows since then clears it.
    private(set) var isDamaged: Bool = false
    /// The time from which the next step may begin.
    private(set) var due: Instant
    private var passBegan: Instant = .zero
    private var cursor: ByteBuffer = ByteBuffer()
    /// Whether rows that the current pass has read may have been lost since.
    private var isOutdated: Bool = false
    /// Whether the group is small, or the own store may lack a page. No page is lost while that store has all.
    private var followsMoves: Bool = false
    private var behindSince: Instant?

    init(first: Instant) { due = first }

    /// Notes that copies may have been given up.
    mutating func noteMove() {
        if followsMoves || isDamaged { beginAgain() }
    }

    /// Notes that this node has become the runner. It leaves out the passes that were due before.
    mutating func noteTakeover(at now: Instant) {
        (followsMoves, behindSince) = (false, nil)
        guard due < now, cursor.readableBytes == 0, !isDamaged else { return }
        due = due.advanced(by: Self.interval * (due.nanoseconds(to: now) / Self.interval.nanoseconds + 1))
    }

    mutating func note(_ inspection: GroupInspection, at now: Instant) {
        behindSince = inspection.copy == .behind ? behindSince ?? now : nil
        let staysBehind = behindSince.map { $0.advanced(by: Self.catchUpTime) <= now } == true
        let follows = inspection.bulk == nil || inspection.copy == .doubted || staysBehind
        if !exchange(&followsMoves, with: follows), follows { beginAgain() }
    }

    private mutating func beginAgain() { (isOutdated, due) = (true, .zero) }

    /// Notes that another program has needed a lost page.
    mutating func noteDamage() {
        if !isDamaged { due = .zero }
        (isDamaged, isOutdated) = (true, true)
    }

    /// Returns the request for the next step. To end an alarm, it takes the bytes of each page, and not only its name.
    mutating func beginStep(readingLeaves: Bool, at now: Instant) -> GroupRequest {
        if cursor.readableBytes == 0 { (isOutdated, passBegan) = (false, now) }
        return ScrubProgram.request(from: cursor, readsLeaves: readingLeaves || isDamaged)
    }

    mutating func endStep(with outcome: GroupOutcome, at now: Instant) {
        switch outcome {
        case .done(let next):
            (cursor, due) = (next.detached, now)
            guard next.readableBytes == 0, !isOutdated else { return }
            isDamaged = false
            due = now.advanced(
                by: max(Self.interval, min(passBegan.duration(to: now) * Self.restFactor, Self.longestRest)))
        case .notApplied(let failure), .unknown(let failure):
            // Any other failure proves nothing: an owner that is down may have the page.
            if failure.kind == .damaged { isDamaged = true }
            due = now.advanced(by: Self.retryDelay)
        }
    }
}

/// Lets the scrub read about 8 MiB of leaves in an hour, besides the last step of each pass. So it checks each byte of
/// a small store, and only the names of most leaves of a large one.
struct ScrubAllowance {
    private static let stepLimit: Int = 32

    private var steps: Int = 0
    private var renewal: Instant = .zero

    mutating func allowsLeaves(at now: Instant) -> Bool {
        if renewal <= now { (steps, renewal) = (0, now.advanced(by: ScrubProgress.interval)) }
        return steps < Self.stepLimit
    }

    mutating func endStep(with outcome: GroupOutcome) {
        if case .done(let next) = outcome, next.readableBytes > 0 { steps += 1 }
    }
}
