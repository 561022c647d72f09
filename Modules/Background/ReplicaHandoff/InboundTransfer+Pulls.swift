import Ring
import StateMachines

/// The pulls, in the order in which a batch takes their steps: scan what this node has, request the rest, store it.
extension InboundTransfer {
    /// The number of entries to scan at a time. There can be more if several keys have the same token.
    private static let scanLimit = HandoffLimits.offerEntries / 2

    /// Begins the next batch of each source that is ready, as far as there are free streams.
    mutating func startPulls(_ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>) {
        while throttle.readyAt <= now, let index = sources.next(at: now, hasFreeStream: hasFreeStream, view) {
            if sources[index].pass.isEmpty { sources.beginPass(at: index, view, now: now) }
            if let known = sources[index].known {
                pull(from: index, besides: known, view, at: now, into: &effects)
            } else {
                scan(for: index, into: &effects)
            }
        }
    }

    /// Handles a result that the pass over a source waits for.
    mutating func continuePass(
        from index: Int, with result: PassResult, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard let view else { return }
        switch result {
        case .known(let entries, let next):
            guard let known = sources[index].noteKnown(entries, before: next) else { return fail(index, at: now) }
            pull(from: index, besides: known, view, at: now, into: &effects)
        case .batch(let batch, let byteCount):
            handleBatch(batch, byteCount: byteCount, from: index, view, at: now, into: &effects)
        case .merged:
            finishMerge(from: index, view, at: now, into: &effects)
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

    /// Has the store list this node's next entries of the pass, so that the source need not send them. The list
    /// returns to `continuePass` as `known`.
    private mutating func scan(for index: Int, into effects: inout Effects<TransferEffect>) {
        let ticket = tickets.next()
        sources[index].phase = .scanning(ticket)
        let partitions = damageRepair.intact(of: sources[index].pass)
        effects.emit(.store(.scan(partitions, from: sources[index].position, limit: Self.scanLimit), ticket))
    }

    /// Requests the next entries that this node lacks. They return to `continuePass` as `batch`. The control plane adds
    /// the request's `placement`, which the holder compares with its own.
    private mutating func pull(
        from index: Int, besides known: KnownEntries, _ view: TransferView, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        let ticket = tickets.next()
        sources[index].phase = .pulling(ticket, deadline: now.advanced(by: configuration.requestTimeout))
        let request = PullRequest(
            partitions: sources[index].pass, from: sources[index].position, byteLimit: configuration.batchBytes,
            known: known, epoch: view.epoch)
        effects.emit(.send(.pull(request), to: sources[index].node, ticket))
    }

    private mutating func handleBatch(
        _ batch: PulledBatch, byteCount: Int, from index: Int, _ view: TransferView, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard sources[index].makesProgress(to: batch.next) else { return fail(index, at: now) }
        if sources[index].noteRefusals(batch.refused) { effects.emit(.exchangeNeeded(with: sources[index].node)) }
        sources[index].noteArrival(of: batch, byteCount: byteCount, view)
        throttle.charge(byteCount, at: now)
        storeReceived(from: index, view, at: now, into: &effects)
    }

    /// Stores the batch that has arrived, unless an earlier one is being stored. `continuePass` then gets `merged`.
    private mutating func storeReceived(
        from index: Int, _ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard let (entries, ticket) = sources[index].beginMerge(&tickets) else { return }
        if entries.isEmpty {
            finishMerge(from: index, view, at: now, into: &effects)
        } else {
            effects.emit(.store(.merge(entries), ticket))
        }
    }

    /// Handles a batch that is on disk, which may complete partitions and end the pass.
    private mutating func finishMerge(
        from index: Int, _ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard let merge = sources[index].merge else { return }
        meter.count(merge.byteCount, at: now)
        let read = sources[index].finish(merge, view)
        claims.claimable.formUnion(read.subtracting(claims.claimed).filtered { sources.isComplete($0, view) })
        if !sources[index].pass.isEmpty {
            // Unless the request for the next batch has failed meanwhile.
            if sources[index].readyAt <= now { sources[index].backoff.reset() }
            storeReceived(from: index, view, at: now, into: &effects)
        } else if !sources[index].endPass(incomplete: claims.incomplete(of: needed), at: now) {
            fail(index, at: now)
        }
    }

    /// Ends the current request and backs off. The pass continues at its cursor.
    private mutating func fail(_ index: Int, at now: Instant) {
        sources[index].phase = .idle
        sources[index].readyAt = sources[index].backoff.fail(at: now, configuration.backoff, using: &generator)
    }

    /// Fails the pulls that have timed out.
    mutating func expirePulls(at now: Instant) {
        for index in sources.indices {
            if case .pulling(_, let deadline) = sources[index].phase, deadline <= now { fail(index, at: now) }
        }
    }

    /// The next timeout or attempt of the pulls.
    var nextPullDeadline: Instant? {
        let hasFreeStream = hasFreeStream
        var earliest: Instant?
        for source in sources {
            if case .pulling(_, let deadline) = source.phase {
                earliest = earliest.orEarlier(deadline)
            } else if let view, hasFreeStream || source.isActive, sources.canPull(source, view) {
                earliest = earliest.orEarlier(max(source.readyAt, throttle.readyAt))
            }
        }
        return earliest
    }

    private var hasFreeStream: Bool { sources.activeCount < configuration.streams }
}
