import Ring
import StateMachines

/// The bulk copies that come before the pulls (``BulkCopy``).
extension InboundTransfer {
    /// If this node has more entries of the partitions, it has pulled or copied some before. It then pulls the rest,
    /// because a bulk copy would send them again.
    private static let storedLimit = 1024

    /// Applies a view to the bulk copies, and starts them for partitions that have just become needed.
    mutating func planBulkCopies(_ view: TransferView, into effects: inout Effects<TransferEffect>) {
        guard configuration.bulkBatches > 0 else { return }
        pruneBulkCopies(view)
        var wanted = PartitionSet.none(of: view.partitionCount)
        for source in sources where view.isReachable(source.node) { wanted.formUnion(source.wanted) }
        bulkHistory.keepOnly(needed)
        let new = bulkHistory.takeNew(of: wanted.subtracting(view.held))
        startBulkCopies(of: new, view, into: &effects)
    }

    /// Takes the partitions that are no longer wanted out of the bulk copies, and ends those from unreachable holders.
    private mutating func pruneBulkCopies(_ view: TransferView) {
        for index in sources.indices {
            let source = sources[index]
            guard let partitions = source.bulk?.partitions.intersection(source.wanted) else { continue }
            sources[index].bulk?.partitions = partitions
            if partitions.isEmpty || !view.isReachable(source.node) { sources[index].bulk = nil }
        }
    }

    /// Assigns partitions to holders, and counts for each what this node has already. A holder reads its whole log,
    /// however few partitions it sends, so each gets as many as possible.
    private mutating func startBulkCopies(
        of partitions: PartitionSet, _ view: TransferView, into effects: inout Effects<TransferEffect>
    ) {
        var new = partitions
        while !new.isEmpty, sources.count(where: { $0.bulk != nil }) < configuration.streams {
            let candidates = sources.indices.filter { index in
                sources[index].bulk == nil && view.isReachable(sources[index].node)
                    && view.supports(.bulkCopy, at: sources[index].node)
            }
            let shares = candidates.map { (index: $0, partitions: sources[$0].wanted.intersection(new)) }
            guard let best = shares.max(by: { $0.partitions.count < $1.partitions.count }), !best.partitions.isEmpty
            else { return }
            let ticket = tickets.next()
            sources[best.index].bulk = BulkCopy(of: best.partitions, counting: ticket)
            effects.emit(.store(.scan(best.partitions, from: 0, limit: Self.storedLimit), ticket))
            new.subtract(best.partitions)
        }
    }

    /// Passes a result to the bulk copy that waits for it, and carries out its action.
    mutating func continueBulkCopy(
        from index: Int, with result: BulkResult, for ticket: TransferTicket, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let partitions = sources[index].bulk?.partitions else { return }
        let action = sources[index].bulk?.receive(
            result, for: ticket, at: now, configuration.backoff, &tickets, using: &generator)
        switch action {
        case .merge(let entries, let byteCount, let mergeTicket):
            throttle.charge(byteCount, at: now)
            effects.emit(.store(.mergeBulk(entries, of: partitions), mergeTicket))
        case .countMerged(let byteCount):
            sources[index].bytesMerged += UInt64(clamping: byteCount)
            meter.count(byteCount, at: now)
        case .exchangeMemberships:
            effects.emit(.exchangeNeeded(with: sources[index].node))
        case nil:
            break
        }
        guard let bulk = sources[index].bulk, bulk.isOver else { return }
        sources[index].bulk = nil
        bulkHistory.noteEnd(of: bulk)
    }

    /// Sends the requests of bulk copies that are due, as far as the memory for batches allows.
    mutating func sendBulkRequests(_ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>) {
        while throttle.readyAt <= now, hasRoomForBulkBatch {
            let ready = sources.indices.compactMap { index -> (index: Int, bulk: BulkCopy)? in
                guard let bulk = sources[index].bulk, bulk.readyAt <= now, bulk.hasUnsentRequest else { return nil }
                return (index, bulk)
            }
            guard let (index, bulk) = ready.min(by: { $0.bulk.batchCount < $1.bulk.batchCount }) else { return }
            let (ticket, deadline) = (tickets.next(), now.advanced(by: configuration.requestTimeout))
            let byteLimit = configuration.batchBytes
            guard let step = sources[index].bulk?.beginNextRequest((ticket, deadline), byteLimit: byteLimit) else {
                return
            }
            let request = BulkRequest(partitions: bulk.partitions, step: step, epoch: view.epoch)
            effects.emit(.send(.bulk(request), to: sources[index].node, ticket))
        }
    }

    /// Fails the requests of bulk copies that have timed out.
    mutating func expireBulkRequests(at now: Instant, into effects: inout Effects<TransferEffect>) {
        for index in sources.indices {
            while let request = sources[index].bulk?.requests.first(where: { $0.deadline <= now }) {
                continueBulkCopy(from: index, with: .requestFailed, for: request.ticket, at: now, into: &effects)
            }
        }
    }

    /// The next timeout or attempt of the bulk copies.
    var nextBulkDeadline: Instant? {
        var earliest: Instant?
        for index in sources.indices {
            guard let bulk = sources[index].bulk else { continue }
            earliest = earliest.orEarlier(bulk.requests.lazy.map(\.deadline).min())
            if bulk.hasUnsentRequest, hasRoomForBulkBatch {
                earliest = earliest.orEarlier(max(bulk.readyAt, throttle.readyAt))
            }
        }
        return earliest
    }

    private var hasRoomForBulkBatch: Bool {
        sources.reduce(0) { $0 + ($1.bulk?.batchCount ?? 0) } < configuration.bulkBatches
    }
}
