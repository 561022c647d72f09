import Ring
import StateMachines

/// The bulk copies of an ``InboundTransfer``: decides which partitions are copied from whom, and which ``BulkCopy`` may
/// send its next request. No claim depends on them.
struct BulkCopyScheduler: Sendable {
    /// The share of its bytes from which a copy counts as progress. It may have ended early, or left out large records,
    /// and the sizes are only estimates.
    private static let leastFractionToCount: Double = 0.75

    /// The copies that are under way, sorted by their sources. There is at most one from each.
    private(set) var running: [BulkCopy] = []
    /// The needed partitions of which a copy has brought most of the bytes, for reports of progress.
    private(set) var copied: PartitionSet
    /// The needed partitions that have had their one chance of a copy.
    private var considered: PartitionSet

    init(partitionCount: Int) {
        copied = .none(of: partitionCount)
        considered = .none(of: partitionCount)
    }

    /// The partitions that are being copied. They are not pulled until that is over.
    var partitions: PartitionSet {
        running.reduce(into: .none(of: copied.capacity)) { $0.formUnion($1.partitions) }
    }

    // MARK: - A new view

    /// Starts copies of the partitions that have just become needed, and ends those that are of no use any more.
    mutating func plan(
        needed: PartitionSet, from sources: [PullSource], _ view: TransferView, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        guard context.configuration.bulkBatches > 0 else { return }
        let reachable: [PullSource] = sources.filter { view.isReachable($0.node) }
        keepOnly(needed, from: reachable)

        let wanted: PartitionSet = reachable.reduce(into: .none(of: needed.capacity)) { $0.formUnion($1.wanted) }
        var new: PartitionSet = wanted.subtracting(view.held).subtracting(considered)
        considered.formUnion(new)
        while running.count < context.configuration.streams, let (source, share) = bestSource(of: new, reachable, view)
        {
            running.append(BulkCopy(of: share, from: source, in: &context, into: &effects))
            new.subtract(share)
        }
        running.sort { $0.source < $1.source }
    }

    private mutating func keepOnly(_ needed: PartitionSet, from reachable: [PullSource]) {
        considered = considered.intersection(needed)
        copied = copied.intersection(needed)
        running = running.compactMap { copy in
            guard let source = reachable.first(where: { $0.node == copy.source }) else { return nil }
            var copy: BulkCopy = copy
            copy.partitions = copy.partitions.intersection(source.wanted)
            return copy.partitions.isEmpty ? nil : copy
        }
    }

    /// Returns the free source that has most of some partitions, and its share of them. A source reads its whole log,
    /// however few partitions it sends, so each gets as many as possible.
    private func bestSource(
        of partitions: PartitionSet, _ sources: [PullSource], _ view: TransferView
    ) -> (node: NodeID, share: PartitionSet)? {
        sources.filter { source in !running.contains { $0.source == source.node } }
            .map { source in
                let nearer: PartitionSet = source.partitionsLeft(toSiteAmong: sources, view)
                return (node: source.node, share: source.wanted.intersection(partitions).subtracting(nearer))
            }
            .filter { !$0.share.isEmpty }
            .max { $0.share.count < $1.share.count }
    }

    // MARK: - Requests and their results

    /// Sends the requests that are due, as far as the memory for batches allows. The copies take turns.
    mutating func sendRequests(
        _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        while context.throttle.readyAt <= now, hasRoomForBatch(in: context) {
            let ready: [Int] = running.indices.filter { running[$0].hasUnsentRequest && running[$0].readyAt <= now }
            guard let index = ready.min(by: { running[$0].batchCount < running[$1].batchCount }) else { return }
            running[index].sendNextRequest(view, at: now, in: &context, into: &effects)
        }
    }

    /// Returns whether a copy waits for the result with this ticket.
    func awaits(_ ticket: TransferTicket) -> Bool { running.contains { $0.awaits(ticket) } }

    /// Passes a result to the copy that waits for it.
    mutating func receive(
        _ result: TransferEvent, for ticket: TransferTicket, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let index = running.firstIndex(where: { $0.awaits(ticket) }) else { return }
        running[index].receive(result, for: ticket, at: now, in: &context, into: &effects)
        removeEnded()
    }

    /// Fails the requests that have timed out.
    mutating func expire(at now: Instant, in context: inout InboundContext) {
        for index in running.indices {
            running[index].expire(at: now, in: &context)
        }
        removeEnded()
    }

    /// Returns the next timeout or attempt.
    func nextDeadline(in context: InboundContext) -> Instant? {
        running.reduce(nil) { (earliest: Instant?, copy: BulkCopy) in
            let maySend: Bool = copy.hasUnsentRequest && hasRoomForBatch(in: context)
            return earliest.orEarlier(copy.nextTimeout)
                .orEarlier(maySend ? max(copy.readyAt, context.throttle.readyAt) : nil)
        }
    }

    private func hasRoomForBatch(in context: InboundContext) -> Bool {
        running.reduce(0) { $0 + $1.batchCount } < context.configuration.bulkBatches
    }

    /// Removes the copies that are over, which frees their ``partitions`` for the pulls.
    private mutating func removeEnded() {
        for copy in running where copy.isOver && copy.fractionMerged >= Self.leastFractionToCount {
            copied.formUnion(copy.partitions)
        }
        running.removeAll(where: \.isOver)
    }
}
