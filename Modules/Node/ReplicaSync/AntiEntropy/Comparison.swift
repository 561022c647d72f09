import Ring
import StateMachines

/// One comparison with one peer. It carries out the steps of a ``DifferenceSearch``, and those of an ``ObjectExchange``
/// for each difference that is found. One step is in progress at a time.
///
/// ```
///   ready ── start ──► waiting for the store, the peer, or both ── results ──► ready, or ended
/// ```
struct Comparison: Sendable {
    enum Phase: Equatable, Sendable {
        case ready(at: Instant)
        case waiting(until: Instant)
        case ended(isComplete: Bool)
    }

    let peer: NodeID
    let partitions: PartitionSet
    let began: Instant
    /// Whether the peer is at another site.
    var isDistant: Bool = false
    private(set) var phase: Phase
    private(set) var repairedCount = 0
    private(set) var divergence = Divergence()
    /// While catching up: the entries that the peer has listed, and then left out of its answers.
    private(set) var leftOut: Set<Entry> = []

    private let configuration: RepairConfiguration
    private let space: TokenSpace
    /// Whether this node only fetches, and has to get all that the peer had at the beginning (``CatchUp``).
    private let isCatchingUp: Bool
    /// ``leftOut`` of the comparison before. An entry that the peer has replaced is not listed again. So one that is
    /// left out twice is damaged there, and is not a divergence.
    private let leftOutBefore: Set<Entry>
    private var search: DifferenceSearch
    private var exchange: ObjectExchange?
    /// The tickets of the results that have not arrived, and the results that have.
    private var local: (ticket: TransferTicket?, answer: RepairAnswer?)
    private var remote: (ticket: TransferTicket?, answer: RepairAnswer?)

    init(
        of partitions: PartitionSet, with peer: NodeID, in space: TokenSpace, configuration: RepairConfiguration,
        seed: UInt64, at now: Instant, isCatchingUp: Bool = false, leftOutBefore: Set<Entry> = []
    ) {
        self.isCatchingUp = isCatchingUp
        self.leftOutBefore = leftOutBefore
        self.peer = peer
        self.partitions = partitions
        self.configuration = configuration
        self.space = space
        began = now
        phase = .ready(at: now)
        search = DifferenceSearch(
            partitions, in: space, configuration: configuration, seed: seed, settles: !isCatchingUp)
    }

    /// Whether the next step moves objects, and so is subject to the limit of the rate.
    var isExchanging: Bool { exchange != nil }

    /// Whether it exchanges objects with another site.
    var usesLink: Bool { isDistant && isExchanging }

    /// Whether the current step merges the peer's objects.
    var isMerging: Bool { if case .merge = exchange?.step { true } else { false } }

    func isWaiting(for ticket: TransferTicket) -> Bool {
        local.ticket == ticket || remote.ticket == ticket
    }

    /// Ends the comparison without a result.
    mutating func abandon() {
        phase = .ended(isComplete: false)
    }

    /// Starts the next step. Returns the size of the objects that it merges at either node, in bytes.
    mutating func start(
        epoch: RingEpoch, _ tickets: inout TicketSource, at now: Instant, into effects: inout Effects<TransferEffect>
    ) -> Int {
        var (ours, theirs): (RepairStep?, RepairStep?) = (nil, nil)
        var objects: [TransferEntry] = []
        switch exchange?.step {
        case nil, .done: (ours, theirs) = (.query(search.query), .query(search.query))
        case .checkLocal(let entries): ours = .query(.missing(entries))
        case .checkRemote(let entries): theirs = .query(.missing(entries))
        case .fetch(let entries): theirs = .query(.load(entries, byteLimit: configuration.batchBytes))
        case .merge(let entries): (ours, objects) = (.merge(entries), entries)
        case .load(let entries): ours = .query(.load(entries, byteLimit: configuration.batchBytes))
        case .deliver(let entries): (theirs, objects) = (.merge(entries), entries)
        }
        if let theirs {
            let ticket = tickets.next()
            remote.ticket = ticket
            effects.emit(.send(theirs.request(under: epoch), to: peer, ticket))
        }
        if let ours {
            let ticket = tickets.next()
            local.ticket = ticket
            effects.emit(.store(ours.task, ticket))
        }
        let timeout: Duration = HandoffLimits.timeout(delivering: objects, usual: configuration.requestTimeout)
        phase = .waiting(until: now.advanced(by: timeout))
        return objects.storedByteCount
    }

    /// Handles a result that the comparison waits for.
    mutating func receive(
        _ event: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        if case .failed = event { return abandon() }
        guard let (ticket, reply) = RepairStep.result(in: event) else { return }
        if case .differentView = reply {
            effects.emit(.exchangeNeeded(with: peer))
            return abandon()
        }
        if ticket == local.ticket { local = (nil, reply.answer) } else { remote = (nil, reply.answer) }
        guard local.ticket == nil, remote.ticket == nil else { return }
        let (ourAnswer, theirAnswer) = (local.answer.take(), remote.answer.take())
        phase = .ready(at: now)
        if exchange != nil {
            exchange?.handle(ourAnswer ?? theirAnswer)
            if isCatchingUp, exchange?.hasSkippedFetches == true { return abandon() }
        } else if case .report(let ours) = ourAnswer, case .report(let theirs) = theirAnswer {
            apply(search.handle(local: ours, remote: theirs), at: now)
        } else {
            abandon()
        }
        if exchange?.step == .done { endExchange(at: now) }
    }

    /// Counts what the exchange has not repaired, and continues the search. Does nothing while a step is in progress.
    mutating func endExchange(at now: Instant) {
        guard case .ready = phase, let ended = exchange.take() else { return }
        var remaining = ended.remaining
        repairedCount += ended.tokenCount - remaining.count
        if isCatchingUp {
            leftOut.formUnion(ended.unfetched)
            remaining = stillWanted(of: ended.unfetched)
        }
        divergence.add(remaining, in: space)
        apply(search.proceed(), at: now)
    }

    /// Returns the tokens of the entries that were left out, and that catching up has to ask for again.
    ///
    /// The comparison before has brought all keys of its partitions that it has not left out. Waiting for later writes
    /// would never end beside a busy group, whose pages are discarded before they can be fetched.
    private func stillWanted(of unfetched: Set<Entry>) -> [UInt64] {
        let awaited = Set(leftOutBefore.map(\.token))
        let compared = Set(awaited.map { space.partition(of: $0) })
        let tokens = unfetched.subtracting(leftOutBefore).map(\.token).sorted()
        return tokens.filter { awaited.contains($0) || !compared.contains(space.partition(of: $0)) }
    }

    private mutating func apply(_ step: DifferenceSearch.Step, at now: Instant) {
        switch step {
        case .ask(let afterSettling):
            phase = .ready(at: now.advanced(by: afterSettling ? configuration.settlingTime : .zero))
        case .found(let difference) where isCatchingUp:
            guard !difference.onlyRemote.isEmpty else { return apply(search.proceed(), at: now) }
            let wanted = Difference(onlyLocal: [], onlyRemote: difference.onlyRemote)
            exchange = ObjectExchange(wanted, in: space, seed: search.seed)
        case .found(let difference):
            exchange = ObjectExchange(difference, in: space, seed: search.seed, checksFirst: isDistant)
        case .done: phase = .ended(isComplete: true)
        case .failed: abandon()
        }
    }
}
