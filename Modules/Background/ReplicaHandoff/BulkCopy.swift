import Ring
import StateMachines

/// A copy of partitions from one holder, in the order of that holder's log (``BulkRequest``).
///
/// It only saves time. The partitions are pulled afterwards like any others, and those pulls find nearly all entries
/// known. So a bulk copy may leave out entries, and is given up whenever it does not go well.
///
/// ```
///   count ────► begin ── ranges ──► for each range, a lane: read ──► merge ──► read … ──► over
///      │          └───── no ranges: the holder declines ───────────────────────────────────▲
///      └──────────────── this node has more than a page already ───────────────────────────┘
/// ```
struct BulkCopy: Sendable {
    /// A sequence of requests, of which one at a time is under way.
    struct Lane: Sendable {
        var step: BulkRequest.Step
        var request: (ticket: TransferTicket, deadline: Instant)?
    }

    /// The number of failures without a stored batch between them after which the copy is given up. They take some
    /// seconds, in which the holder can learn of a new ring, and this store can enter the cluster's generation.
    static let failureLimit: UInt64 = 6

    var partitions: PartitionSet
    /// The scan that counts what this node has already, with which the copy starts.
    var counting: TransferTicket?
    var lanes: [Lane] = []
    /// The batches that are being stored.
    var merges: [(ticket: TransferTicket, byteCount: Int)] = []
    /// The size of the partitions at the holder, or `nil` before it has reported it.
    var byteCount: UInt64?
    var bytesMerged: UInt64 = 0
    var readyAt = Instant.zero
    var backoff = Backoff()

    /// Whether nothing is left to do or to wait for.
    var isOver: Bool { counting == nil && lanes.isEmpty && merges.isEmpty }

    /// The number of batches that are requested or being stored.
    var batchCount: Int { merges.count + lanes.count { $0.request != nil } }

    /// The approximate size of the entries that are still to come, or `nil` if it is not known yet.
    var bytesLeft: UInt64? { byteCount.map { $0 - min($0, bytesMerged) } }

    /// The approximate share of the entries that has been merged, from 0 to 1.
    var fractionMerged: Double { byteCount.map { min(Double(bytesMerged) / Double(max($0, 1)), 1) } ?? 0 }

    /// The index of a lane whose next request has not been sent.
    var idleLane: Int? { lanes.firstIndex { $0.request == nil } }

    /// The earliest timeout of the requests.
    var timeout: Instant? { lanes.lazy.compactMap { $0.request?.deadline }.min() }

    func lane(waitingFor ticket: TransferTicket) -> Int? {
        lanes.firstIndex { $0.request?.ticket == ticket }
    }

    /// Whether the copy waits for the result with this ticket.
    func awaits(_ ticket: TransferTicket) -> Bool {
        counting == ticket || lane(waitingFor: ticket) != nil || merges.contains { $0.ticket == ticket }
    }

    /// Requests nothing more.
    mutating func giveUp() {
        counting = nil
        lanes = []
    }

    /// Moves a lane on. Returns `false` if the response does not fit its request, or would make no progress.
    mutating func advance(_ lane: Int, with response: BulkResponse, byteLimit: Int) -> Bool {
        switch (lanes[lane].step, response) {
        case (.begin, .ranges(let ranges, let byteCount)):
            // A holder declines with no ranges, which ends the copy.
            lanes = ranges.prefix(BulkRequest.rangeLimit).map { Lane(step: .read($0, byteLimit: byteLimit)) }
            self.byteCount = byteCount
        case (.read(let range, _), .batch(_, let next)) where next >= range.upperBound:
            lanes.remove(at: lane)
        case (.read(let range, _), .batch(_, let next)) where next > range.lowerBound:
            // At the end, so that the lanes take turns while few requests are allowed.
            lanes.remove(at: lane)
            lanes.append(Lane(step: .read(next..<range.upperBound, byteLimit: byteLimit)))
        default:
            return false
        }
        return true
    }

    /// Delays further requests after one has failed, or a batch could not be stored.
    mutating func fail(at now: Instant, _ configuration: BackoffConfiguration, using generator: inout SeededGenerator) {
        // One lost connection fails all lanes, and counts once.
        guard readyAt <= now else { return }
        readyAt = backoff.fail(at: now, configuration, using: &generator)
        if backoff.failures >= Self.failureLimit { giveUp() }
    }
}
