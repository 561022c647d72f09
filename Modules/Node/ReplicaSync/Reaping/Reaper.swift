import Causality
import PlantedBugs
import Ring
import StateMachines

/// Looks for tombstones in this node's partitions, and leads the rounds that remove them.
///
/// ```
///   idle ── due ─► scanning ── some found ──► waiting ◄──► asking ── the round is over ──► idle
/// ```
/// A node sends nothing unless it has tombstones and can reach all members. Any number of rounds can run in a cluster
/// at once, and they advance the generation for each other.
package struct Reaper: TransferMachine, Sendable {
    private enum Activity {
        case idle(until: Instant?)
        case scanning(PartitionSet, TransferTicket)
        case waiting(until: Instant)
        case asking(Inquiry<ReapRequest>)
    }

    /// A node usually looks only at the partitions of which it is the first owner. One scan in this many has all of
    /// its partitions, because each store notices at its own time that values have expired.
    private static let fullScanRarity: Int = 4
    /// The least rest after a scan, for each key in it. A key takes some tens of nanoseconds.
    private static let restPerKey: Duration = .microseconds(2)

    private let configuration: ReapConfiguration
    private var view: TransferView?
    private var activity = Activity.idle(until: nil)
    private var tickets = TicketSource()
    private var found: [Entry] = []
    /// The token at which the next scan continues, so that keys that must stay cannot fill every round.
    private var cursor: UInt64 = 0
    private var round: ReapRound?
    private var scanCount: Int = 0
    /// About the number of keys that the scans have passed since the last rest.
    private var scannedKeys: Int = 0
    /// The least time between two rounds that the size of the store has last called for.
    package private(set) var rest: Duration = .zero
    private var highestGeneration = ReapGeneration.first
    private var isRequested = false
    private var isServingRequest = false
    /// Whether an operator has paused reaping.
    package private(set) var isPaused = false
    /// The members because of which the last round has left tombstones, or could not begin, sorted.
    package private(set) var blockers: [NodeID] = []
    private var reapedBefore = 0

    /// Creates a reaper that begins a period after its first view.
    package init(configuration: ReapConfiguration) {
        self.configuration = configuration
    }

    /// The number of keys that this node's rounds have had dropped since it started. A store may have kept some.
    package var reapedCount: Int { reapedBefore + (round?.reapedCount ?? 0) }

    /// Whether a round is yet to end that an operator waits for: one that was asked for, or the last before a pause.
    package var isPending: Bool {
        if case .idle = activity { isRequested } else { isRequested || isServingRequest || isPaused }
    }

    /// The time of the next round or step, or of a timeout.
    package var nextDeadline: Instant? {
        switch activity {
        case .idle(let due): isPaused ? nil : due
        case .scanning: nil
        case .waiting(let end): end
        case .asking(let inquiry): inquiry.deadline
        }
    }

    /// Handles an event. A step takes O(members × partitions + the keys of a batch), and three steps of each round
    /// O(its keys).
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let next):
            if view == nil { activity = .idle(until: configuration.period.map(now.advanced(by:))) }
            view = next
        case .directed(.reap): isRequested = true
        case .directed(.pauseReaping): isPaused = true
        case .directed(.resumeReaping): isPaused = false
        case .answered, .failed, .stored: handleResult(event, at: now, into: &effects)
        default: return
        }
        proceed(at: now, into: &effects)
    }

    /// Ends a step whose time is up, and begins the round or the step that is due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        proceed(at: now, into: &effects)
    }

    /// Ends each event and each timeout.
    private mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        passAnswersToRound(at: now, into: &effects)
        beginScanIfDue(at: now, into: &effects)
        sendRequestsIfDue(at: now, into: &effects)
    }

    private mutating func passAnswersToRound(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard case .asking(let inquiry) = activity, inquiry.isOver(at: now) else { return }
        round?.handle(inquiry.replies, at: now)
        activity = .waiting(until: round?.nextStep(after: now) ?? now)
        if round?.isOver == true { finish(blockedBy: round?.blockers.sorted() ?? [], at: now, into: &effects) }
    }

    private mutating func beginScanIfDue(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard case .idle = activity, isRequested || nextDeadline.map({ $0 <= now }) == true, let view else { return }
        (isServingRequest, isRequested) = (isRequested, false)
        scanCount += 1
        let isFull: Bool = scanCount.isMultiple(of: Self.fullScanRarity) && !isServingRequest
        let ownedFirst = view.owned.filtered { view.owners(of: $0).first == view.own }
        scan(isFull ? view.owned : ownedFirst, into: &effects)
    }

    private mutating func sendRequestsIfDue(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard case .waiting(let end) = activity, end <= now, let round else { return }
        let deadline = now.advanced(by: configuration.requestTimeout)
        activity = .asking(Inquiry(round.requests, under: round.view.epoch, until: deadline, &tickets, into: &effects))
    }

    private mutating func handleResult(
        _ result: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch (activity, result) {
        case (.asking(var inquiry), _):
            inquiry.record(result)
            activity = .asking(inquiry)
        case (.scanning(let partitions, let expected), .stored(let ticket, let answer)) where ticket == expected:
            handleScan(answer, of: partitions, at: now, into: &effects)
        default:
            break
        }
    }

    /// Collects a page of tombstones, and then scans the next one or begins the round.
    private mutating func handleScan(
        _ answer: StorageAnswer, of partitions: PartitionSet, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard case .scanned(let entries, let next) = answer, let view else {
            return finish(blockedBy: view.map { [$0.own] } ?? [], at: now, into: &effects)
        }
        var absent = view.members.filter { !view.isReachable($0) }
        if PlantedBug.absentMemberIsNotPolled.isPlanted { absent = [] }
        found += entries
        if next != nil { scannedKeys += configuration.scanLimit }
        let isBlocked: Bool = !found.isEmpty && !absent.isEmpty
        cursor = isBlocked ? 0 : next ?? 0
        if isBlocked {
            finish(blockedBy: absent, at: now, into: &effects)
        } else if next != nil, found.count < configuration.roundLimit {
            scan(partitions, into: &effects)
        } else if found.isEmpty {
            finish(blockedBy: [], at: now, into: &effects)
        } else {
            round = ReapRound(found, view: view, highest: highestGeneration, configuration: configuration)
            (found, activity) = ([], .waiting(until: now))
        }
    }

    private mutating func scan(_ partitions: PartitionSet, into effects: inout Effects<TransferEffect>) {
        let ticket = tickets.next()
        activity = .scanning(partitions, ticket)
        effects.emit(
            .store(.reaping(.scanTombstones(partitions, from: cursor, limit: configuration.scanLimit)), ticket))
    }

    private mutating func finish(
        blockedBy nodes: [NodeID], at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        var hasMore = false
        if let round = round.take() {
            highestGeneration = round.highestGeneration
            reapedBefore += round.reapedCount
            hasMore = cursor != 0 && round.reapedCount > 0
            if round.reapedCount > 0 { effects.emit(.observe(.reaping(.reaped(keys: round.reapedCount)))) }
        }
        (found, blockers) = ([], nodes)
        isRequested = isRequested || isServingRequest && hasMore
        if !hasMore { rest = Self.restPerKey * exchange(&scannedKeys, with: 0) }
        activity = .idle(until: configuration.period.map { [rest] in hasMore ? now : now.advanced(by: max($0, rest)) })
        if PlantedBug.blockedRoundIsTheLast.isPlanted, !nodes.isEmpty { activity = .idle(until: nil) }
    }
}
