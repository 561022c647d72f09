import Causality
import Coordinator
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// The coordination of one page of a listing.
///
/// ```
///   begin ──► scanning strays ──► scanning replicas ──► replied: a page, or a failure
///                  ▲                     │
///                  └───── pausing ◄──────┘  a member was busy, or had another view
/// ```
/// Strays are scanned first, because copies move from fallbacks to owners: a stray that was dropped is on the disks
/// of all owners before they are asked. A round ends when all members have answered, or after a while without the slow
/// ones, unless a quorum needs them.
///
/// Among the replicas, this node may scan first. The others then send only the copies that it lacks. If it is slow,
/// they are asked without waiting for it.
struct PageCoordination<Draft: ListingDraft> {
    /// The number of attempts after which a page no longer waits for members that a quorum does not need.
    private static var attemptLimit: Int { 3 }

    private enum Phase: Equatable {
        case scanning(ScanTally.Part)
        case pausing
        case replied
    }

    /// The driver's number of the request.
    let number: UInt64
    private let request: Draft.Request
    private let configuration: ListingConfiguration
    /// The cluster's time at the beginning, in milliseconds since 1970.
    private let time: UInt64
    private let deadline: Instant

    /// R. A sloppy page that lacks its local quorum goes on with as many holders of any site.
    private var read: QuorumSize
    private var phase = Phase.pausing
    private var draft: Draft
    private var attempts = 0
    /// Counts the rounds of scans, so that late answers to an earlier one are ignored.
    private var round = 0
    /// The members whose answers this round waits for. Never iterated.
    private var outstanding: Set<MemberIndex> = []
    /// The scans of this round that wait for this node's own.
    private var withheld: [(member: MemberIndex, scan: Draft.Scan)] = []
    /// Whether the round has waited long enough for members that it can do without.
    private var isOverdue = false
    /// Whether a member of this attempt may answer the next one.
    private var mayImprove = false
    /// When ``expire(in:at:into:)`` has to be called next.
    private(set) var alarm: Instant

    var isFinished: Bool { phase == .replied }

    init(
        _ request: Draft.Request, number: UInt64, time: UInt64, configuration: ListingConfiguration, view: ClusterView,
        at now: Instant
    ) {
        self.number = number
        self.request = request
        self.configuration = configuration
        self.time = time
        deadline = now.advanced(by: configuration.timeout(for: Draft.options(of: request)))
        read = configuration.read(for: Draft.options(of: request))
        draft = Draft(request, read: read, view: view)
        alarm = now
    }

    /// Begins an attempt, without the answers to earlier ones.
    mutating func begin(in view: ClusterView, at now: Instant, into effects: inout Effects<Lister<Draft>.Effect>) {
        attempts += 1
        mayImprove = false
        draft = Draft(request, read: read, view: view)
        scan(Draft.options(of: request).sloppy ? .strays : .replicas, at: now, into: &effects)
    }

    /// Returns whether the page can still use the answer to a scan.
    func waits(for ticket: ListingTicket) -> Bool {
        ticket.request == number && ticket.round == round && phase != .pausing
    }

    /// Handles a member's reply to a scan.
    mutating func receive(
        _ reply: PeerReply<Draft.Scanned>, to ticket: ListingTicket, at now: Instant,
        into effects: inout Effects<Lister<Draft>.Effect>
    ) {
        guard case .scanning(let part) = phase, ticket.round == round, outstanding.remove(ticket.member) != nil
        else { return }
        switch reply {
        // Without the check of the generation, a value could be read before its tombstone is reaped elsewhere.
        case .answered(let scanned)
        where scanned.epoch == draft.view.ring.epoch && scanned.generation.overlaps(draft.view.generation):
            draft.add(scanned, of: part, from: ticket.member)
        case .answered, .differentView:
            let node = draft.view.id(of: ticket.member)
            if node != draft.view.own { effects.emit(.exchangeNeeded(with: node)) }
            mayImprove = true
        case .busy:
            mayImprove = true
        case .failed:
            break
        }
        if !withheld.isEmpty { askOthers(at: now, into: &effects) }
        advance(at: now, into: &effects)
    }

    /// Handles the alarm: the end of a pause, of the wait for slow members, or the deadline.
    mutating func expire(in view: ClusterView, at now: Instant, into effects: inout Effects<Lister<Draft>.Effect>) {
        guard phase != .pausing else { return begin(in: view, at: now, into: &effects) }
        guard withheld.isEmpty else {
            askOthers(at: now, into: &effects)
            return advance(at: now, into: &effects)
        }
        isOverdue = true
        alarm = deadline
        advance(at: now, into: &effects)
    }

    private mutating func scan(
        _ part: ScanTally.Part, at now: Instant, into effects: inout Effects<Lister<Draft>.Effect>
    ) {
        let view = draft.view
        phase = .scanning(part)
        round += 1
        outstanding = []
        isOverdue = false
        let scans: [(member: MemberIndex, scan: Draft.Scan)] = draft.plan(part).filter { view.isReachable($0.member) }
        if part == .replicas, draft.scansOwnStoreFirst, scans.count > 1, !view.sick.hasSlowDisk(view.own),
            let own = scans.first(where: { $0.member == view.ownIndex })
        {
            withheld = scans.filter { $0.member != own.member }
            return ask([own], until: now.advanced(by: patience(at: now) / 5), into: &effects)
        }
        ask(scans, until: now.advanced(by: patience(at: now)), into: &effects)
        advance(at: now, into: &effects)
    }

    /// Half of the time at most, so that the next round has some too.
    private func patience(at now: Instant) -> Duration {
        min(configuration.patience * attempts, now.duration(to: deadline) / 2)
    }

    private mutating func askOthers(at now: Instant, into effects: inout Effects<Lister<Draft>.Effect>) {
        let scans: [(member: MemberIndex, scan: Draft.Scan)] = exchange(&withheld, with: [])
        ask(draft.omittingKnownCopies(from: scans), until: now.advanced(by: patience(at: now)), into: &effects)
    }

    private mutating func ask(
        _ scans: [(member: MemberIndex, scan: Draft.Scan)], until end: Instant,
        into effects: inout Effects<Lister<Draft>.Effect>
    ) {
        alarm = end
        for (member, scan) in scans {
            outstanding.insert(member)
            let ticket = ListingTicket(request: number, round: round, member: member)
            effects.emit(.scan(scan, at: draft.view.id(of: member), epoch: draft.view.ring.epoch, ticket))
        }
    }

    /// Ends the round if it has nothing more to wait for.
    private mutating func advance(at now: Instant, into effects: inout Effects<Lister<Draft>.Effect>) {
        let view = draft.view
        guard isOverdue || outstanding.allSatisfy({ view.sick.hasSlowDisk(view.id(of: $0)) }) else { return }
        guard phase != .scanning(.strays) else { return scan(.replicas, at: now, into: &effects) }
        let gap = draft.gap
        let options: RequestOptions = Draft.options(of: request)
        if let size = gap?.localQuorum, options.sloppy, options.primaryRead == nil, now < deadline {
            (read, phase, alarm) = (.count(UInt8(size)), .pausing, now)
            return
        }
        // Slow members may still close a gap. But if another attempt may close it too, it does not wait for them.
        guard gap == nil || outstanding.isEmpty || mayImprove || now >= deadline else { return }

        let blocking = gap.flatMap { draft.isBlocked(by: $0) ? $0 : nil }
        let retry = now.advanced(by: configuration.retryDelay * min(attempts, 10))
        if mayImprove, blocking != nil || attempts < Self.attemptLimit, retry < deadline {
            phase = .pausing
            alarm = retry
            return
        }
        let response: Result<Draft.Page, RequestFailure> =
            blocking.map { .failure(failure($0)) } ?? .success(draft.page(before: gap, at: time))
        phase = .replied
        effects.emit(.reply(response, request: number))
    }

    private func failure(_ gap: ScanTally.Gap) -> RequestFailure {
        if let lost = gap.lost { return .loss(of: lost) }
        if gap.isDamage {
            let names = gap.missing.map(\.name).joined(separator: ", ")
            let skip = draft.advice(skipping: gap)
            return .storage(
                "the key with the token \(gap.token) is damaged or unavailable at \(names); wait for its repair\(skip); toystore repair --lost lists such keys",
                outcome: .notApplied)
        }
        return outstanding.isEmpty
            ? .unavailable(required: gap.required, available: gap.available, missing: gap.missing, outcome: .notApplied)
            : .timeout(required: gap.required, available: gap.available, missing: gap.missing, outcome: .notApplied)
    }
}
