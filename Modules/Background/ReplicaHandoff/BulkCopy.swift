import Ring
import StateMachines

/// A copy of partitions from one holder, in the order of that holder's log (``BulkRequest``).
///
/// It only saves time. The partitions are pulled afterwards like any others, and those pulls find nearly all entries
/// known. So a bulk copy may leave out entries, and is given up whenever it does not go well.
///
/// ```
///   countingOwnEntries ──► askingForRanges ──► reading, each range on its own ──► awaitingMerges
///
///   Any phase goes to the last one if the copy is given up: this node has too many entries already, the holder
///   declines, a response does not fit its request, or there are too many failures.
/// ```
struct BulkCopy: Sendable {
    /// A request that is under way.
    typealias Request = (ticket: TransferTicket, deadline: Instant)

    /// The rest of a range of the holder's log. One request for it is under way at a time.
    struct LogRange: Sendable {
        let positions: Range<UInt64>
        var request: Request?
    }

    enum Phase: Sendable {
        /// The store scans a page of the entries that this node has already.
        case countingOwnEntries(TransferTicket)
        /// The holder is asked for the ranges of its log.
        case askingForRanges(storedCount: Int, Request?)
        /// The ranges are read, and each batch is merged. There is at least one range.
        case reading([LogRange])
        /// Nothing more is requested: all is read, or the copy was given up. It is over once its ``merges`` are.
        case awaitingMerges
    }

    /// What the transfer has to do after a result.
    enum Action {
        /// Store a batch.
        case merge(EncodedEntries, byteCount: Int, TransferTicket)
        /// Count a batch that is on disk.
        case countMerged(byteCount: Int)
        /// Exchange memberships with the holder, which has a different view.
        case exchangeMemberships
    }

    /// The number of failures without a stored batch between them after which the copy is given up. They take some
    /// seconds, in which the holder can learn of a new ring, and this store can enter the cluster's generation.
    static let failureLimit: UInt64 = 6

    var partitions: PartitionSet
    private var phase: Phase
    /// The batches that are being stored.
    private var merges: [(ticket: TransferTicket, byteCount: Int)] = []
    /// The size of the partitions at the holder, or `nil` before it has reported it.
    var byteCount: UInt64?
    var bytesMerged: UInt64 = 0
    var readyAt = Instant.zero
    var backoff = Backoff()

    /// Creates a copy that waits for the scan with this ticket.
    init(of partitions: PartitionSet, counting ticket: TransferTicket) {
        self.partitions = partitions
        phase = .countingOwnEntries(ticket)
    }

    /// Whether nothing is left to do or to wait for.
    var isOver: Bool {
        if case .awaitingMerges = phase { merges.isEmpty } else { false }
    }

    /// The requests that are under way.
    var requests: [Request] {
        switch phase {
        case .countingOwnEntries, .awaitingMerges: []
        case .askingForRanges(_, let request): request.map { [$0] } ?? []
        case .reading(let ranges): ranges.compactMap(\.request)
        }
    }

    /// Whether a request has yet to be sent.
    var hasUnsentRequest: Bool {
        switch phase {
        case .countingOwnEntries, .awaitingMerges: false
        case .askingForRanges(_, let request): request == nil
        case .reading(let ranges): ranges.contains { $0.request == nil }
        }
    }

    /// The number of batches that are requested or being stored.
    var batchCount: Int { merges.count + requests.count }

    /// The approximate size of the entries that are still to come, or `nil` if it is not known yet.
    var bytesLeft: UInt64? { byteCount.map { $0 - min($0, bytesMerged) } }

    /// The approximate share of the entries that has been merged, from 0 to 1.
    var fractionMerged: Double { byteCount.map { min(Double(bytesMerged) / Double(max($0, 1)), 1) } ?? 0 }

    /// Returns which result has this ticket, or `nil` if the copy does not wait for it.
    func awaited(_ ticket: TransferTicket) -> AwaitedResult? {
        if case .countingOwnEntries(ticket) = phase { return .scan }
        if requests.contains(where: { $0.ticket == ticket }) { return .response }
        return merges.contains(where: { $0.ticket == ticket }) ? .merge : nil
    }

    /// Notes that the next request is under way, and returns what it asks for; `nil` if all are under way.
    mutating func beginNextRequest(_ request: Request, byteLimit: Int) -> BulkRequest.Step? {
        switch phase {
        case .askingForRanges(let storedCount, nil):
            phase = .askingForRanges(storedCount: storedCount, request)
            return .begin(storedCount: storedCount)
        case .reading(var ranges):
            guard let index = ranges.firstIndex(where: { $0.request == nil }) else { return nil }
            ranges[index].request = request
            phase = .reading(ranges)
            return .read(ranges[index].positions, byteLimit: byteLimit)
        case .countingOwnEntries, .askingForRanges, .awaitingMerges:
            return nil
        }
    }

    /// Handles a result that the copy has ``awaited(_:)``.
    mutating func receive(
        _ result: BulkResult, for ticket: TransferTicket, at now: Instant, _ configuration: BackoffConfiguration,
        _ tickets: inout TicketSource, using generator: inout SeededGenerator
    ) -> Action? {
        switch (result, phase) {
        case (.counted(let count), _):
            phase = .askingForRanges(storedCount: count, nil)
        case (.tooMany, _):
            giveUp()
        case (.ranges(let ranges, let byteCount), .askingForRanges):
            setRanges(ranges.prefix(BulkRequest.rangeLimit).map { LogRange(positions: $0) })
            self.byteCount = byteCount
        case (.batch(let entries, let next, let byteCount), .reading(let ranges)):
            guard advance(ranges, of: ticket, to: next), entries.count > 0 else { break }
            let mergeTicket = tickets.next()
            merges.append((mergeTicket, byteCount))
            return .merge(entries, byteCount: byteCount, mergeTicket)
        case (.ranges, _), (.batch, _):
            // The response does not fit its request.
            giveUp()
        case (.merged, _):
            guard let index = merges.firstIndex(where: { $0.ticket == ticket }) else { break }
            let byteCount = merges.remove(at: index).byteCount
            backoff.reset()
            bytesMerged += UInt64(clamping: byteCount)
            return .countMerged(byteCount: byteCount)
        case (.mergeFailed, _):
            // The batch is not requested again, because the pulls will bring its entries.
            merges.removeAll { $0.ticket == ticket }
            fail(at: now, configuration, using: &generator)
        case (.differentView, _):
            forgetRequest(ticket)
            fail(at: now, configuration, using: &generator)
            return .exchangeMemberships
        case (.requestFailed, _):
            forgetRequest(ticket)
            fail(at: now, configuration, using: &generator)
        }
        return nil
    }

    private mutating func giveUp() {
        phase = .awaitingMerges
    }

    private mutating func setRanges(_ ranges: [LogRange]) {
        phase = ranges.isEmpty ? .awaitingMerges : .reading(ranges)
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
        let rest = next < range.upperBound ? [LogRange(positions: next..<range.upperBound)] : []
        setRanges(ranges.filter { $0.request?.ticket != ticket } + rest)
        return true
    }

    /// Forgets a request that has failed, so that it is sent again.
    private mutating func forgetRequest(_ ticket: TransferTicket) {
        switch phase {
        case .countingOwnEntries, .awaitingMerges: break
        case .askingForRanges(let storedCount, _): phase = .askingForRanges(storedCount: storedCount, nil)
        case .reading(let ranges):
            phase = .reading(ranges.map { $0.request?.ticket == ticket ? LogRange(positions: $0.positions) : $0 })
        }
    }

    /// Delays further requests after one has failed, or a batch could not be stored.
    private mutating func fail(
        at now: Instant, _ configuration: BackoffConfiguration, using generator: inout SeededGenerator
    ) {
        // One lost connection fails all ranges, and counts once.
        guard readyAt <= now else { return }
        readyAt = backoff.fail(at: now, configuration, using: &generator)
        if backoff.failures >= Self.failureLimit { giveUp() }
    }
}
