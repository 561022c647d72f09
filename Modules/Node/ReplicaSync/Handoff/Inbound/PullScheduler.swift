import PlantedBugs
import Ring
import StateMachines

/// The pulls of an ``InboundTransfer``: decides which ``PullSource`` to read next, and when enough have been read.
struct PullScheduler: Sendable {
    /// The holders of the partitions that this node needs, and former ones that it has read, sorted by ID.
    private(set) var sources: [PullSource] = []

    // MARK: - What is wanted from whom

    /// Wants each partition that is needed and not claimed from all of its holders, and forgets what is not needed.
    mutating func update(needed: PartitionSet, claimed: PartitionSet, _ view: TransferView) {
        for index in sources.indices {
            sources[index].wanted = .none(of: view.partitionCount)
        }
        for partition in needed.subtracting(claimed) {
            for holder in view.holders(of: partition) where holder != view.own {
                let index = addIfMissing(holder, partitionCount: view.partitionCount)
                if !sources[index].counts(for: partition) { sources[index].wanted.insert(partition) }
            }
        }
        for index in sources.indices {
            sources[index].keepOnly(needed)
        }
        sources.removeAll { !$0.isActive && $0.wanted.isEmpty && $0.done.isEmpty }
    }

    private mutating func addIfMissing(_ node: NodeID, partitionCount: Int) -> Int {
        let index = sources.firstIndex { $0.node >= node } ?? sources.endIndex
        if index == sources.endIndex || sources[index].node != node {
            sources.insert(PullSource(node: node, partitionCount: partitionCount), at: index)
        }
        return index
    }

    /// Stops reading partitions that are complete.
    mutating func skip(_ complete: PartitionSet) {
        for index in sources.indices {
            sources[index].skip(complete)
        }
    }

    /// Forgets that partitions were read.
    mutating func readAgain(_ partitions: PartitionSet) {
        for index in sources.indices {
            sources[index].readAgain(partitions)
        }
    }

    // MARK: - Results and failures

    /// Returns whether a pass waits for the result with this ticket.
    func awaits(_ ticket: TransferTicket) -> Bool { sources.contains { $0.awaits(ticket) } }

    /// Passes a result to the pass that waits for it, and adds the partitions that it completes to the `claims`.
    mutating func receive(
        _ result: TransferEvent, for ticket: TransferTicket, needed: PartitionSet, claims: inout Claims,
        _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let index = sources.firstIndex(where: { $0.awaits(ticket) }),
            let read = sources[index].receive(result, for: ticket, view, at: now, in: &context, into: &effects)
        else { return }
        let complete: PartitionSet = read.subtracting(claims.claimed).filtered { isComplete($0, view) }
        claims.claimable.formUnion(complete)
        sources[index].endPassIfRead(incomplete: claims.incomplete(of: needed), at: now, in: &context)
    }

    /// Fails the pulls that have timed out.
    mutating func expire(at now: Instant, in context: inout InboundContext) {
        for index in sources.indices {
            sources[index].expire(at: now, in: &context)
        }
    }

    /// Ends the backoff of a source that has returned.
    mutating func resetBackoff(of node: NodeID, at now: Instant) {
        if let index = sources.firstIndex(where: { $0.node == node }) { sources[index].resetBackoff(at: now) }
    }

    // MARK: - When a partition is complete

    /// Whether all reachable holders of a partition have been read, and their copies meet every write quorum.
    ///
    /// In a join with N=3, all three holders are read, or two if one is down. The same holds within this node's
    /// site, whose local writes may be nowhere else.
    func isComplete(_ partition: PartitionID, _ view: TransferView) -> Bool {
        let holders = view.holders(of: partition).filter { $0 != view.own }
        var read: [NodeID] = []
        for holder in holders {
            if let source = sources.first(where: { $0.node == holder }), source.done.contains(partition) {
                if PlantedBug.partitionIsClaimedTooEarly.isPlanted { return true }
                if source.counts(for: partition) { read.append(holder) }
            } else if view.isReachable(holder) {
                return false
            }
        }
        func required(_ owners: Int, _ holders: Int) -> Int {
            view.held.contains(partition)
                ? DamageRepair.requiredCopies(owners: owners, otherHolders: holders)
                : InboundTransfer.requiredCopies(owners: owners, holders: holders)
        }
        guard read.count >= required(view.owners(of: partition).count, holders.count) else { return false }
        guard let owners = view.siteOwnerCount(of: partition), !PlantedBug.claimIgnoresLocalWrites.isPlanted
        else { return true }
        return read.count(where: view.isInSite) >= required(owners, holders.count(where: view.isInSite))
    }

    // MARK: - The next pulls

    /// Requests the next batch of each source that is ready, as far as there are free streams.
    ///
    /// - Parameters:
    ///   - copying: The partitions of the bulk copies, which are not pulled yet.
    ///   - damaged: The partitions of which this node's own copies have lost records.
    mutating func startPulls(
        copying: PartitionSet, damaged: PartitionSet, _ view: TransferView, at now: Instant,
        in context: inout InboundContext, into effects: inout Effects<TransferEffect>
    ) {
        // First those with an incomplete pass, then the one that has waited longest.
        func rank(_ source: PullSource) -> (Int, Instant) { (source.pass.isEmpty ? 1 : 0, source.readyAt) }
        while context.throttle.readyAt <= now {
            let ready: [Int] = sources.indices.filter {
                sources[$0].readyAt <= now && canPull(sources[$0], copying: copying, view, in: context)
            }
            guard let index = ready.min(by: { rank(sources[$0]) < rank(sources[$1]) }) else { return }
            if sources[index].pass.isEmpty { beginPass(at: index, copying: copying, view, now: now) }
            sources[index].requestBatch(damaged: damaged, view, at: now, in: &context, into: &effects)
        }
    }

    /// Returns the next timeout or attempt of the pulls.
    func nextDeadline(copying: PartitionSet, _ view: TransferView, in context: InboundContext) -> Instant? {
        sources.reduce(nil) { (earliest: Instant?, source: PullSource) in
            let mayPull: Bool = canPull(source, copying: copying, view, in: context)
            return earliest.orEarlier(mayPull ? max(source.readyAt, context.throttle.readyAt) : source.timeout)
        }
    }

    /// Whether a batch could be requested from a source, apart from delays.
    private func canPull(
        _ source: PullSource, copying: PartitionSet, _ view: TransferView, in context: InboundContext
    ) -> Bool {
        guard source.isFree, !source.wanted.isEmpty, view.isReachable(source.node),
            source.isActive || sources.count(where: \.isActive) < context.configuration.streams
        else { return false }
        return !source.pass.isEmpty || !available(from: source, copying: copying, view).isEmpty
    }

    /// Begins the next pass over a source.
    ///
    /// Each entry should be sent by one holder only, so that the others find it among the known ones. So partitions
    /// that other holders could begin to send at the same time are divided among all of them.
    private mutating func beginPass(at index: Int, copying: PartitionSet, _ view: TransferView, now: Instant) {
        let source = sources[index]
        let available: PartitionSet = available(from: source, copying: copying, view)
        let idle = sources.filter { $0.pass.isEmpty && $0.readyAt <= now && view.isReachable($0.node) }
        let share = available.filtered { partition in
            // Never empty: `source` is idle, and wants what is available.
            let candidates = idle.filter { $0.wanted.contains(partition) }
            return candidates[Int(partition.index) % candidates.count].node == source.node
        }
        sources[index].beginPass(over: share.isEmpty ? available : share, view)
    }

    /// Returns the partitions that can be read from a source, because no bulk copy or reachable source has them.
    private func available(from source: PullSource, copying: PartitionSet, _ view: TransferView) -> PartitionSet {
        var result: PartitionSet = source.wanted.subtracting(copying)
        result.subtract(source.partitionsLeft(toSiteAmong: sources, view))
        for other in sources where other.node != source.node && view.isReachable(other.node) {
            result.subtract(other.pass)
        }
        return result
    }
}
