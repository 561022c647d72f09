import PlantedBugs
import Ring
import StateMachines

extension InboundTransfer {
    var activeStreams: Int {
        sources.reduce(0) { $0 + ($1.isActive ? 1 : 0) }
    }

    func canPull(_ source: InboundSource) -> Bool {
        guard let view, source.isFree, !source.wanted.isEmpty, view.isReachable(source.node) else { return false }
        return !source.pass.isEmpty || !available(from: source, view).isEmpty
    }

    /// Returns the partitions that can be read from a holder, because no other pass or bulk copy has them.
    private func available(from source: InboundSource, _ view: TransferView) -> PartitionSet {
        var result = source.wanted
        for other in sources where view.isReachable(other.node) {
            if other.node != source.node { result.subtract(other.pass) }
            if let bulk = other.bulk { result.subtract(bulk.partitions) }
        }
        return result
    }

    /// Returns what to read from a holder next.
    ///
    /// Each entry should be sent by one holder only, so that the others find it among the known ones. So partitions
    /// that other holders could begin to send at the same time are divided among all of them.
    private func nextPass(from source: InboundSource, _ view: TransferView, at now: Instant) -> PartitionSet {
        let available = available(from: source, view)
        let idle = sources.filter { $0.pass.isEmpty && $0.readyAt <= now && view.isReachable($0.node) }
        let share = available.filtered { partition in
            // Never empty: `source` is idle, and wants what is available.
            let candidates = idle.filter { $0.wanted.contains(partition) }
            return candidates[Int(partition.index) % candidates.count].node == source.node
        }
        return share.isEmpty ? available : share
    }

    /// Applies a view: determines what is needed and from whom, and discards progress that is no longer valid.
    mutating func change(to view: TransferView, at now: Instant) {
        let before = needed
        let repairs = planRepairs(under: view)
        needed = view.owned.subtracting(view.held)
        needed.formUnion(repairs)
        transferredCount =
            needed.isEmpty ? 0 : transferredCount + before.subtracting(needed).intersection(view.held).count
        // If a partition is lost and comes back later, it is read from the start: this node may have dropped entries
        // meanwhile.
        claims.keepOnly(needed)
        updateMeter(view, at: now)
        self.view = view
        updateSources(view)
        // Whether a partition is complete depends on its holders, which may have changed.
        let unclaimed = needed.subtracting(claims.claimed)
        claims.claimable = unclaimed.filtered { isComplete($0, view) }
        for index in sources.indices {
            sources[index].skip(claims.claimable)
        }
    }

    private mutating func updateSources(_ view: TransferView) {
        for index in sources.indices {
            sources[index].wanted = .none(of: view.partitionCount)
        }
        for partition in needed where !claims.claimed.contains(partition) {
            for holder in view.holders(of: partition) where holder != view.own {
                let index = indexOfSource(holder, partitionCount: view.partitionCount)
                if !sources[index].done.contains(partition) || sources[index].unsound.contains(partition) {
                    sources[index].wanted.insert(partition)
                }
            }
        }
        for index in sources.indices {
            sources[index].keepOnly(needed)
            if sources[index].wanted.isEmpty {
                sources[index].phase = .idle
            }
        }
        sources.removeAll { !$0.isActive && $0.wanted.isEmpty && $0.done.isEmpty }
    }

    private mutating func indexOfSource(_ node: NodeID, partitionCount: Int) -> Int {
        let index = sources.firstIndex { $0.node >= node } ?? sources.endIndex
        if index == sources.endIndex || sources[index].node != node {
            sources.insert(InboundSource(node: node, partitionCount: partitionCount), at: index)
        }
        return index
    }

    private func isComplete(_ partition: PartitionID, _ view: TransferView) -> Bool {
        var holders = 0
        var merged = 0
        for holder in view.holders(of: partition) where holder != view.own {
            holders += 1
            if let source = sources.first(where: { $0.node == holder }), source.done.contains(partition) {
                if PlantedBug.partitionIsClaimedTooEarly.isPlanted { return true }
                merged += source.unsound.contains(partition) ? 0 : 1
            } else if view.isReachable(holder) {
                return false
            }
        }
        let owners = view.owners(of: partition).count
        if view.held.contains(partition) {
            return merged >= DamageRepair.requiredCopies(owners: owners, otherHolders: holders)
        }
        // In a join with N=3, that is two of the three holders.
        return merged >= Self.requiredCopies(owners: owners, holders: holders)
    }

    /// Handles a result that the pass over a holder waits for.
    mutating func continuePass(
        from index: Int, with result: PassResult, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch result {
        case .known(let entries, let next):
            pullRest(besides: entries, before: next, from: index, at: now, into: &effects)
        case .batch(let batch, let byteCount):
            handleBatch(batch, byteCount: byteCount, from: index, at: now, into: &effects)
        case .merged:
            finishMerge(at: index, at: now, into: &effects)
        case .mergeFailed:
            sources[index].merge = nil
            sources[index].known = nil
            fail(index, at: now)
        case .differentView:
            effects.emit(.exchangeNeeded(with: sources[index].node))
            fail(index, at: now)
        case .failed:
            fail(index, at: now)
        }
    }

    private mutating func handleBatch(
        _ batch: PulledBatch, byteCount: Int, from index: Int, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let view else { return }
        if let next = batch.next, next <= sources[index].position {
            // Without progress, the same batch would be requested forever.
            fail(index, at: now)
            return
        }
        let refused = sources[index].pass.intersection(batch.refused)
        if !refused.isEmpty {
            sources[index].pass.subtract(refused)
            sources[index].refused.formUnion(refused)
            effects.emit(.exchangeNeeded(with: sources[index].node))
        }
        sources[index].record(unsound: batch.damaged)
        sources[index].measure(batch, view)
        throttle.charge(byteCount, at: now)
        sources[index].phase = .received(batch, byteCount: byteCount)
        storeReceived(from: index, at: now, into: &effects)
    }

    /// Stores the batch that has arrived from a holder, unless an earlier one is still being stored.
    private mutating func storeReceived(
        from index: Int, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard sources[index].merge == nil, case .received(let batch, let byteCount) = sources[index].phase else {
            return
        }
        let ticket = tickets.next()
        sources[index].phase = .idle
        sources[index].begin(InboundSource.Merge(ticket: ticket, next: batch.next, byteCount: byteCount))
        if batch.entries.isEmpty {
            finishMerge(at: index, at: now, into: &effects)
        } else {
            effects.emit(.store(.merge(batch.entries), ticket))
        }
    }

    /// Handles a batch that is on disk. Partitions that end before the next batch have been read completely from this
    /// holder.
    private mutating func finishMerge(at index: Int, at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view, let merge = sources[index].merge else { return }
        sources[index].merge = nil
        sources[index].bytesMerged += UInt64(clamping: merge.byteCount)
        meter.count(merge.byteCount, at: now)
        let completed = sources[index].advance(to: merge.next, view)
        for partition in completed where !claims.claimed.contains(partition) && isComplete(partition, view) {
            claims.claimable.insert(partition)
        }
        if sources[index].pass.isEmpty {
            endPass(at: index, at: now)
        } else {
            // Unless the request for the next batch has failed meanwhile.
            if sources[index].readyAt <= now { sources[index].backoff.reset() }
            storeReceived(from: index, at: now, into: &effects)
        }
    }

    /// Decides when the next pass over a holder can begin. Refused partitions and those with unsound copies are
    /// requested again after a delay.
    private mutating func endPass(at index: Int, at now: Instant) {
        sources[index].phase = .idle
        let unsound = claims.incomplete(of: sources[index].unsound.partitions)
        sources[index].wanted.formUnion(unsound)
        if sources[index].refused.isEmpty, unsound.isEmpty {
            sources[index].backoff.reset()
            sources[index].readyAt = now
        } else {
            sources[index].readyAt = sources[index].backoff.fail(at: now, configuration.backoff, using: &generator)
        }
    }

    /// Ends the current request and backs off. The pass continues at its cursor.
    mutating func fail(_ index: Int, at now: Instant) {
        sources[index].phase = .idle
        sources[index].readyAt = sources[index].backoff.fail(at: now, configuration.backoff, using: &generator)
    }

    /// Claims what is complete, and starts the requests for the rest.
    mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view else { return }
        if let complete = claims.takeIfDue(of: needed, every: configuration.claimInterval, at: now) {
            claim(complete.subtracting(view.held), at: now, into: &effects)
            reportRestored(complete, view, at: now, into: &effects)
        }
        requestBulkBatches(view, at: now, into: &effects)
        startPulls(view, at: now, into: &effects)
    }

    private mutating func claim(
        _ partitions: PartitionSet, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard !partitions.isEmpty else { return }
        effects.emit(.claim(partitions))
        claims.noteClaim(of: partitions, until: now.advanced(by: configuration.claimTimeout))
    }

    /// Starts pulls while there are free streams. They leave out the partitions of a bulk copy until it is over.
    private mutating func startPulls(_ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>)
    {
        var free = configuration.streams - activeStreams
        while throttle.readyAt <= now, let index = nextSource(at: now, hasFreeStream: free > 0) {
            if !sources[index].isActive { free -= 1 }
            if sources[index].pass.isEmpty {
                sources[index].begin(nextPass(from: sources[index], view, at: now), view)
            }
            if let known = sources[index].known {
                pull(from: index, known, view, at: now, into: &effects)
            } else {
                let ticket = tickets.next()
                sources[index].phase = .scanning(ticket)
                // A record that cannot be read may still be listed, and must be sent again.
                let intact = sources[index].pass.subtracting(damaged)
                effects.emit(.store(.scan(intact, from: sources[index].position, limit: Self.scanLimit), ticket))
            }
        }
    }

    /// The number of entries to scan at a time. There can be more if several keys have the same token.
    private static let scanLimit = HandoffLimits.offerEntries / 2

    /// Handles the list of what this node has already, and requests the rest.
    private mutating func pullRest(
        besides entries: [OfferRequest.Entry], before next: UInt64?, from index: Int, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let view, next.map({ $0 > sources[index].position }) ?? true else { return fail(index, at: now) }
        let isTooLong = entries.count > HandoffLimits.offerEntries
        let known = KnownEntries(isTooLong ? [] : entries, through: next.map { $0 - 1 } ?? .max)
        sources[index].known = known
        pull(from: index, known, view, at: now, into: &effects)
    }

    private mutating func pull(
        from index: Int, _ known: KnownEntries, _ view: TransferView, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        let ticket = tickets.next()
        sources[index].phase = .pulling(ticket, deadline: now.advanced(by: configuration.requestTimeout))
        let request = PullRequest(
            partitions: sources[index].pass, from: sources[index].position, byteLimit: configuration.batchBytes,
            known: known, epoch: view.epoch)
        effects.emit(.send(.pull(request), to: sources[index].node, ticket))
    }

    /// Returns the source to pull from next: first those with an incomplete pass, then the one that has waited longest.
    private func nextSource(at now: Instant, hasFreeStream: Bool) -> Int? {
        var best: Int?
        for index in sources.indices where sources[index].readyAt <= now && canPull(sources[index]) {
            guard hasFreeStream || sources[index].isActive else { continue }
            guard let current = best else {
                best = index
                continue
            }
            let (candidateSource, currentSource) = (sources[index], sources[current])
            if candidateSource.pass.isEmpty == currentSource.pass.isEmpty
                ? candidateSource.readyAt < currentSource.readyAt : currentSource.pass.isEmpty
            {
                best = index
            }
        }
        return best
    }
}
