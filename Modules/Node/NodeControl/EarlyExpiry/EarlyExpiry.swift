import Hashing
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// Makes room for `--when-full expire-early`, by deleting the values that would expire first.
///
/// ```
///   idle ── due ─► searching ── some chosen ─► checking ── some passed ─► deleting ─► delivering ─► idle
///                  own store                   replicas                   own store   owners
/// ```
/// It has one batch at a time, and measures again before the next. It sends only the messages of anti-entropy, which
/// also brings the tombstones to the owners that have missed them.
package struct EarlyExpiry: StateMachine, Sendable {
    package enum Event: Sendable {
        case viewChanged(TransferView)
        case searched(ExpirySearch.Finding)
        /// The commit with a deletion has ended.
        case deleted(ExpiryDeletion.Outcome)
        /// A request has ended, with this response if it has not failed.
        case answered(TransferTicket, HandoffResponse?)
    }

    /// Work for the node's own store. Its driver reports the result, however long that takes.
    package enum StoreTask: Equatable, Sendable {
        case search(ExpirySearch)
        case delete(ExpiryDeletion)
    }

    package enum Effect: Equatable, Sendable {
        case store(StoreTask)
        case send(HandoffRequest, to: NodeID, TransferTicket)
    }

    private enum Phase {
        case idle(until: Instant?)
        case searching
        case checking(RegisterCheck, until: Instant)
        case deleting(RegisterCheck)
        case delivering(until: Instant)
    }

    /// The tickets are above this number, and those of the reaper, whose kind they share, are below it.
    static let ticketBase: UInt64 = 1 << 62
    /// The pause between two measurements. It doubles while room is short and nothing can be deleted.
    private static let pauses: ClosedRange<Duration> = .milliseconds(50) ... .seconds(2)
    private static let timeout: Duration = .seconds(1)

    private var phase: Phase = .idle(until: nil)
    private var placement: (view: TransferView, partitions: PartitionSet)?
    private var cursor: UInt64
    private var pause: Duration = Self.pauses.lowerBound
    private var staysShort: Bool = false
    private var tickets: TicketSource = TicketSource(after: Self.ticketBase)
    /// The requests of this phase that have not ended. Only looked up, never iterated.
    private var outstanding: [TransferTicket: (node: NodeID, request: HandoffRequest)] = [:]
    /// The number of keys that this node has deleted before their expiry.
    package private(set) var count: UInt64 = 0
    /// Whether it deletes nothing of what it finds, because the cluster is a standby.
    var isSuspended: Bool = false

    /// Creates a machine that begins with its first view. Each node searches from another token.
    init(firstToken: UInt64) {
        cursor = firstToken
    }

    /// Whether room has been short for some seconds in which nothing could be deleted.
    package var isStuck: Bool { pause == Self.pauses.upperBound }

    package var nextDeadline: Instant? {
        switch phase {
        case .idle(let due): due
        case .checking(_, let end), .delivering(let end): end
        case .searching, .deleting: nil
        }
    }

    package mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        switch (consume event, phase) {
        case (.viewChanged(let view), _):
            if placement == nil { phase = .idle(until: now) }
            placement = (view, RegisterCheck.partitions(in: view))
        case (.searched(let finding), .searching):
            (cursor, staysShort) = (finding.next, finding.staysShort)
            guard !finding.chosen.isEmpty, let view = placement?.view else { return rest(inVain: staysShort, at: now) }
            guard !isSuspended else { return rest(inVain: true, at: now) }
            let check: RegisterCheck = RegisterCheck(finding.chosen, view: view)
            for (node, query) in check.questions { send(query.request(under: view.epoch), to: node, into: &effects) }
            phase = .checking(check, until: now.advanced(by: Self.timeout))
        case (.answered(let ticket, let response), .checking(var check, let end)):
            guard case (let node, .inspect(let query, let epoch))? = outstanding.removeValue(forKey: ticket),
                case .inspected(let report)? = response
            else { break }
            if let next = check.note(report, to: query, by: node) {
                send(next.request(under: epoch), to: node, into: &effects)
            }
            phase = .checking(check, until: end)
        case (.answered(let ticket, _), _):
            outstanding[ticket] = nil
        case (.deleted(let outcome), .deleting(let check)):
            count += UInt64(outcome.earlyCount)
            guard !outcome.tombstones.isEmpty else { return rest(inVain: true, at: now) }
            deliver(outcome.tombstones, after: check, into: &effects)
            phase = .delivering(until: now.advanced(by: Self.timeout))
        case (.searched, _), (.deleted, _):
            preconditionFailure("the store has answered in the phase \(phase)")
        }
        expire(at: now, into: &effects)
    }

    /// Ends the phase if its time is up, or if it has all answers.
    package mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        switch phase {
        case .idle(let due?) where due <= now:
            guard let partitions = placement?.partitions else { return }
            phase = .searching
            effects.emit(.store(.search(ExpirySearch(partitions: partitions, from: cursor))))
        case .checking(let check, let end) where outstanding.isEmpty || end <= now:
            outstanding = [:]
            let passed: [ExpiryCandidate] = check.passed
            guard !passed.isEmpty else { return rest(inVain: true, at: now) }
            phase = .deleting(check)
            effects.emit(.store(.delete(ExpiryDeletion(candidates: passed))))
        case .delivering(let end) where outstanding.isEmpty || end <= now:
            outstanding = [:]
            rest(inVain: false, at: now)
            if staysShort { phase = .idle(until: now) }
        default:
            break
        }
    }

    private mutating func rest(inVain: Bool, at now: Instant) {
        phase = .idle(until: now.advanced(by: inVain ? pause : Self.pauses.lowerBound))
        pause = inVain ? min(pause * 2, Self.pauses.upperBound) : Self.pauses.lowerBound
    }

    private mutating func deliver(
        _ tombstones: [TransferEntry], after check: RegisterCheck, into effects: inout Effects<Effect>
    ) {
        if PlantedBug.earlyExpiryStaysLocal.isPlanted { return }
        let view: TransferView = check.view
        var shares: [NodeID: [TransferEntry]] = [:]
        for entry in tombstones {
            for owner in view.owners(of: entry.partition(in: view)) { shares[owner, default: []].append(entry) }
        }
        for node in view.members where node != view.own && view.isReachable(node) {
            guard let entries = shares[node] else { continue }
            let ticket: TransferTicket = send(.deliver(entries: entries, epoch: view.epoch), to: node, into: &effects)
            // A silent member must not hold up the batch a second time.
            if !check.respondents.contains(node) { outstanding[ticket] = nil }
        }
    }

    @discardableResult
    private mutating func send(
        _ request: HandoffRequest, to node: NodeID, into effects: inout Effects<Effect>
    ) -> TransferTicket {
        let ticket: TransferTicket = tickets.next()
        outstanding[ticket] = (node, request)
        effects.emit(.send(request, to: node, ticket))
        return ticket
    }
}
