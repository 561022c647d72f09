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
        var new = PartitionSet.none(of: view.partitionCount)
        for source in sources where view.isReachable(source.node) { new.formUnion(source.wanted) }
        planned = planned.intersection(needed)
        copiedForProgress = copiedForProgress.intersection(needed)
        new = new.subtracting(planned).subtracting(view.held)
        planned.formUnion(new)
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
            sources[best.index].bulk = BulkCopy(partitions: best.partitions, counting: ticket)
            effects.emit(.store(.scan(best.partitions, from: 0, limit: Self.storedLimit), ticket))
            new.subtract(best.partitions)
        }
    }

    /// Passes the result of an effect to the bulk copy that waits for it. Returns `false` if there is none.
    mutating func handleBulkResult(
        _ event: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) -> Bool {
        guard let ticket = event.ticket, let index = sources.firstIndex(where: { $0.bulk?.awaits(ticket) ?? false }),
            var bulk = sources[index].bulk
        else { return false }
        if let lane = bulk.lane(waitingFor: ticket) {
            handle(response: event, to: lane, of: &bulk, from: index, at: now, into: &effects)
        } else if case .stored(_, let answer) = event {
            if bulk.counting == ticket {
                Self.handle(count: answer, of: &bulk)
            } else if let merge = bulk.merges.firstIndex(where: { $0.ticket == ticket }) {
                finish(merge: merge, of: &bulk, with: answer, from: index, at: now)
            }
        }
        sources[index].bulk = bulk.isOver ? nil : bulk
        // It may have ended early, or left out large records. The sizes are only estimates.
        let leastFractionToCount = 0.75
        if bulk.isOver, bulk.fractionMerged >= leastFractionToCount { copiedForProgress.formUnion(bulk.partitions) }
        return true
    }

    /// Handles the holder's response to the request of a lane, or its loss.
    private mutating func handle(
        response event: TransferEvent, to lane: Int, of bulk: inout BulkCopy, from index: Int, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard case .answered(_, .bulk(let response), let byteCount) = event else {
            if case .answered(_, .differentView, _) = event { effects.emit(.exchangeNeeded(with: sources[index].node)) }
            bulk.lanes[lane].request = nil
            return bulk.fail(at: now, configuration.backoff, using: &generator)
        }
        guard bulk.advance(lane, with: response, byteLimit: configuration.batchBytes) else { return bulk.giveUp() }
        guard case .batch(let entries, _) = response, entries.count > 0 else { return }
        let merge = tickets.next()
        bulk.merges.append((merge, byteCount))
        throttle.charge(byteCount, at: now)
        effects.emit(.store(.mergeBulk(entries, of: bulk.partitions), merge))
    }

    /// Handles the count of what this node has already. If that is more than a page, there is no bulk copy.
    private static func handle(count answer: StorageAnswer, of bulk: inout BulkCopy) {
        bulk.counting = nil
        guard case .scanned(let entries, next: nil) = answer else { return bulk.giveUp() }
        bulk.lanes = [BulkCopy.Lane(step: .begin(storedCount: entries.count))]
    }

    /// Handles the store's answer to the merge of a batch.
    private mutating func finish(
        merge position: Int, of bulk: inout BulkCopy, with answer: StorageAnswer, from index: Int, at now: Instant
    ) {
        let byteCount = bulk.merges.remove(at: position).byteCount
        // The batch is not requested again, because the pulls will bring its entries.
        guard answer == .done else { return bulk.fail(at: now, configuration.backoff, using: &generator) }
        bulk.backoff.reset()
        bulk.bytesMerged += UInt64(clamping: byteCount)
        sources[index].bytesMerged += UInt64(clamping: byteCount)
        meter.count(byteCount, at: now)
    }

    /// Sends the requests of bulk copies that are due, as far as the memory for batches allows.
    mutating func requestBulkBatches(_ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>)
    {
        while throttle.readyAt <= now, hasRoomForBulkBatch {
            let ready = sources.indices.compactMap { index -> (index: Int, bulk: BulkCopy, lane: Int)? in
                guard let bulk = sources[index].bulk, bulk.readyAt <= now, let lane = bulk.idleLane else { return nil }
                return (index, bulk, lane)
            }
            guard let (index, bulk, lane) = ready.min(by: { $0.bulk.batchCount < $1.bulk.batchCount }) else { return }
            let ticket = tickets.next()
            sources[index].bulk?.lanes[lane].request = (ticket, now.advanced(by: configuration.requestTimeout))
            let request = BulkRequest(partitions: bulk.partitions, step: bulk.lanes[lane].step, epoch: view.epoch)
            effects.emit(.send(.bulk(request), to: sources[index].node, ticket))
        }
    }

    /// Fails the requests of bulk copies that have timed out.
    mutating func expireBulkRequests(at now: Instant, into effects: inout Effects<TransferEffect>) {
        for request in sources.flatMap({ $0.bulk?.lanes.compactMap(\.request) ?? [] }) where request.deadline <= now {
            _ = handleBulkResult(.failed(request.ticket), at: now, into: &effects)
        }
    }

    /// The next timeout or attempt of the bulk copies.
    var nextBulkDeadline: Instant? {
        var earliest: Instant?
        for index in sources.indices {
            guard let bulk = sources[index].bulk else { continue }
            earliest = earliest.orEarlier(bulk.timeout)
            if bulk.idleLane != nil, hasRoomForBulkBatch {
                earliest = earliest.orEarlier(max(bulk.readyAt, throttle.readyAt))
            }
        }
        return earliest
    }

    private var hasRoomForBulkBatch: Bool {
        sources.reduce(0) { $0 + ($1.bulk?.batchCount ?? 0) } < configuration.bulkBatches
    }
}
