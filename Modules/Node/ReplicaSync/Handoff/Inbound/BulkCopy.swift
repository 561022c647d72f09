import Ring
import StateMachines

/// A copy of partitions from one source, in the order of that source's log (``BulkRequest``).
///
/// It only saves time. The partitions are pulled afterwards like any others, and those pulls find nearly all entries
/// known. So a bulk copy may leave out entries, and is given up whenever it does not go well.
///
/// ```
///   countingOwnEntries ──► askingForRanges ──► reading, each range on its own ──► awaitingMerges
///
///   Any phase goes to the last one if the copy is given up: this node has too many entries already, the source
///   declines, a response does not fit its request, or there are too many failures.
/// ```
struct BulkCopy: Sendable {
    /// A request that is under way.
    private typealias Request = (ticket: TransferTicket, deadline: Instant)

    /// The rest of a range of the source's log. One request for it is under way at a time.
    private struct LogRange: Sendable {
        let positions: Range<UInt64>
        var request: Request?
    }

    private enum Phase: Sendable {
        /// The store scans a page of the entries that this node has already.
        case countingOwnEntries(TransferTicket)
        /// The source is asked for the ranges of its log.
        case askingForRanges(storedCount: Int, Request?)
        /// The ranges are read, and each batch is merged. There is at least one range.
        case reading([LogRange])
        /// Nothing more is requested: all is read, or the copy was given up. It is over once its ``merges`` are.
        case awaitingMerges
    }

    /// If this node has more entries of the partitions, it has pulled or copied some before. It then pulls the rest,
    /// because a bulk copy would send them again.
    private static let storedLimit: Int = 1024
    /// The number of failures without a stored batch between them after which the copy is given up. They take some
    /// seconds, in which the source can learn of a new ring, and this store can enter the cluster's generation.
    private static let failureLimit: UInt64 = 6

    let source: NodeID
    var partitions: PartitionSet
    /// The end of the backoff.
    private(set) var readyAt: Instant = .zero
    private var phase: Phase
    /// The batches that are being stored.
    private var merges: [(ticket: TransferTicket, byteCount: Int)] = []
    /// The size of the partitions at the source, or `nil` before it has reported it.
    private var byteCount: UInt64?
    private var bytesMerged: UInt64 = 0
    private var backoff: Backoff = Backoff()

    // MARK: - The steps, in order

    /// Begins a copy: has the store count what it has already.
    init(
        of partitions: PartitionSet, from source: NodeID, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        self.source = source
        self.partitions = partitions
        let ticket: TransferTicket = context.tickets.next()
        phase = .countingOwnEntries(ticket)
        effects.emit(.store(.scan(partitions, from: 0, limit: Self.storedLimit), ticket))
    }

    /// Asks the source for the ranges of its log, or for the next batch of one. Requires ``hasUnsentRequest``.
    mutating func sendNextRequest(
        _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        let request: Request = (context.tickets.next(), now.advanced(by: context.configuration.requestTimeout))
        let step: BulkRequest.Step
        if case .askingForRanges(let storedCount, nil) = phase {
            phase = .askingForRanges(storedCount: storedCount, request)
            step = .begin(storedCount: storedCount)
        } else if case .reading(var ranges) = phase, let index = ranges.firstIndex(where: { $0.request == nil }) {
            ranges[index].request = request
            phase = .reading(ranges)
            step = .read(ranges[index].positions, byteLimit: context.configuration.batchBytes)
        } else {
            preconditionFailure("a bulk copy has nothing to request in the phase \(phase)")
        }
        let message: HandoffRequest = .bulk(BulkRequest(partitions: partitions, step: step, epoch: view.epoch))
        effects.emit(.send(message, to: source, request.ticket))
    }

    /// Handles a result that the copy ``awaits(_:)``.
    mutating func receive(
        _ result: TransferEvent, for ticket: TransferTicket, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        switch result {
        case .stored(_, let answer): taskFinished(answer, ticket, at: now, in: &context)
        case .answered(_, let response, let size):
            sourceAnswered(response, size: size, ticket, at: now, in: &context, into: &effects)
        case .failed: retry(ticket, at: now, in: &context)
        default: preconditionFailure("\(result) is not a result")
        }
    }

    /// Handles the store's result: the count with which the copy begins, or the merge of a batch.
    private mutating func taskFinished(
        _ answer: StorageAnswer, _ ticket: TransferTicket, at now: Instant, in context: inout InboundContext
    ) {
        if case .countingOwnEntries = phase {
            // Otherwise there is more than a page of them, or the store has failed.
            guard case .scanned(let entries, next: nil) = answer else { return giveUp() }
            phase = .askingForRanges(storedCount: entries.count, nil)
        } else if let index = merges.firstIndex(where: { $0.ticket == ticket }) {
            let size: Int = merges.remove(at: index).byteCount
            // A batch that could not be stored is left to the pulls.
            guard answer == .done else { return backOff(at: now, in: &context) }
            backoff.reset()
            bytesMerged += UInt64(clamping: size)
            context.meter.count(size, from: source, at: now)
        }
    }

    /// Handles the source's response: the ranges of its log, or a batch, which goes to the store.
    private mutating func sourceAnswered(
        _ response: HandoffResponse, size: Int, _ ticket: TransferTicket, at now: Instant,
        in context: inout InboundContext, into effects: inout Effects<TransferEffect>
    ) {
        switch (phase, response) {
        case (.askingForRanges, .bulk(.ranges(let ranges, let total))):
            // Without ranges, the source declines.
            setRanges(ranges.prefix(BulkRequest.rangeLimit).map { LogRange(positions: $0) })
            byteCount = total
        case (.reading(let ranges), .bulk(.batch(let entries, let next))):
            guard advance(ranges, of: ticket, to: next), entries.count > 0 else { return }
            let merge: TransferTicket = context.tickets.next()
            merges.append((merge, size))
            context.throttle.charge(size, at: now)
            effects.emit(.store(.mergeBulk(entries, of: partitions), merge))
        case (_, .bulk):
            // The response does not fit its request.
            giveUp()
        case (_, .differentView):
            // The source does not know this node as an owner yet, or no longer holds a partition.
            effects.emit(.exchangeNeeded(with: source))
            retry(ticket, at: now, in: &context)
        default:
            // The source is busy, or has failed.
            retry(ticket, at: now, in: &context)
        }
    }

    /// Moves the range of a request on. If that makes no progress, gives up and returns `false`.
    private mutating func advance(_ ranges: [LogRange], of ticket: TransferTicket, to next: UInt64) -> Bool {
        guard let range = ranges.first(where: { $0.request?.ticket == ticket })?.positions,
            next >= range.upperBound || next > range.lowerBound
        else {
            giveUp()
            return false
        }
        // The rest goes to the end, so that the ranges take turns while few requests are allowed.
        let rest: [LogRange] = next < range.upperBound ? [LogRange(positions: next..<range.upperBound)] : []
        setRanges(ranges.filter { $0.request?.ticket != ticket } + rest)
        return true
    }

    private mutating func setRanges(_ ranges: [LogRange]) {
        phase = ranges.isEmpty ? .awaitingMerges : .reading(ranges)
    }

    // MARK: - Failures

    /// Fails the requests that have timed out.
    mutating func expire(at now: Instant, in context: inout InboundContext) {
        while let request = requests.first(where: { $0.deadline <= now }) {
            retry(request.ticket, at: now, in: &context)
        }
    }

    /// Forgets a request that has failed, so that it is sent again after a backoff.
    private mutating func retry(_ ticket: TransferTicket, at now: Instant, in context: inout InboundContext) {
        switch phase {
        case .countingOwnEntries, .awaitingMerges: break
        case .askingForRanges(let storedCount, _): phase = .askingForRanges(storedCount: storedCount, nil)
        case .reading(let ranges):
            phase = .reading(ranges.map { $0.request?.ticket == ticket ? LogRange(positions: $0.positions) : $0 })
        }
        backOff(at: now, in: &context)
    }

    private mutating func backOff(at now: Instant, in context: inout InboundContext) {
        // One lost connection fails all ranges, and counts once.
        guard readyAt <= now else { return }
        readyAt = context.fail(&backoff, at: now)
        if backoff.failures >= Self.failureLimit { giveUp() }
    }

    private mutating func giveUp() {
        phase = .awaitingMerges
    }

    // MARK: - State

    /// Returns whether the copy waits for the result with this ticket.
    func awaits(_ ticket: TransferTicket) -> Bool {
        if case .countingOwnEntries(ticket) = phase { return true }
        return requests.contains { $0.ticket == ticket } || merges.contains { $0.ticket == ticket }
    }

    /// Whether nothing is left to do or to wait for.
    var isOver: Bool {
        if case .awaitingMerges = phase { merges.isEmpty } else { false }
    }

    /// Whether a request has yet to be sent.
    var hasUnsentRequest: Bool {
        switch phase {
        case .countingOwnEntries, .awaitingMerges: false
        case .askingForRanges(_, let request): request == nil
        case .reading(let ranges): ranges.contains { $0.request == nil }
        }
    }

    var nextTimeout: Instant? { requests.lazy.map(\.deadline).min() }

    /// The number of batches that are requested or being stored.
    var batchCount: Int { merges.count + requests.count }

    /// The approximate size of the entries that are still to come, or `nil` if it is not known yet.
    var bytesLeft: UInt64? { byteCount.map { $0 - min($0, bytesMerged) } }

    /// The approximate share of the entries that has been merged, from 0 to 1.
    var fractionMerged: Double { byteCount.map { min(Double(bytesMerged) / Double(max($0, 1)), 1) } ?? 0 }

    /// The requests that are under way.
    private var requests: [Request] {
        switch phase {
        case .countingOwnEntries, .awaitingMerges: []
        case .askingForRanges(_, let request): request.map { [$0] } ?? []
        case .reading(let ranges): ranges.compactMap(\.request)
        }
    }
}
