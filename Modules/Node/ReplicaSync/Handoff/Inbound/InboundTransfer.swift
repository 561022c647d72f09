import Ring
import StateMachines

/// The pace of an ``InboundTransfer``.
package struct InboundTransferConfiguration: Sendable {
    /// The maximum number of holders to pull from at a time, and that of bulk copies.
    package var streams: Int
    /// The approximate size of a batch, in bytes.
    package var batchBytes: Int
    /// The maximum number of batches of bulk copies that are requested or being stored. With 0, there are no such
    /// copies.
    package var bulkBatches: Int
    /// The time after which a request for a batch counts as failed.
    package var requestTimeout: Duration
    /// The delays after failures and refusals.
    package var backoff: BackoffConfiguration
    /// The minimum time between two claims, each of which changes the ring. The last one is made at once.
    package var claimInterval: Duration
    /// The time after which a claim is repeated if the ring does not show it.
    package var claimTimeout: Duration
    /// The maximum number of bytes to receive per second, over all streams; `nil` for no limit.
    package var bytesPerSecond: UInt64?

    /// Creates a configuration. It has at least one stream, and batches of at least one byte.
    package init(
        streams: Int = 4, batchBytes: Int = HandoffLimits.batchBytes, bulkBatches: Int = 32,
        requestTimeout: Duration = .seconds(10),
        backoff: BackoffConfiguration = BackoffConfiguration(), claimInterval: Duration = .seconds(1),
        claimTimeout: Duration = .seconds(10), bytesPerSecond: UInt64? = nil
    ) {
        self.streams = max(1, streams)
        self.batchBytes = max(1, batchBytes)
        self.bulkBatches = bulkBatches
        self.requestTimeout = requestTimeout
        self.backoff = backoff
        self.claimInterval = claimInterval
        self.claimTimeout = claimTimeout
        self.bytesPerSecond = bytesPerSecond
    }
}

/// Pulls the partitions that this node owns but does not hold from their holders, merges the copies, and claims each
/// partition when it is complete.
///
/// ```
///   needed ──► bulk copy from one holder, optional ──► pulled from each holder ──► complete ──► claimed
///              BulkCopyScheduler, BulkCopy             PullScheduler, PullSource                Claims
/// ```
/// A partition is complete when the copies of all reachable holders have been merged, and at least
/// ``requiredCopies(owners:holders:)``, so that every earlier write is included. If the partition has no holders, it is
/// complete at once. A copy counts only if its holder knew this node as an owner during the whole pull of the partition
/// (see ``TransferView/refusals(of:by:)``).
///
/// A holder is read in passes (``PullSource``). No partition is in the passes of two reachable holders at once.
///
/// Each request lists the entries that this node has already, as hashes, and the holder sends only the others. So
/// almost every entry is transferred once, although all copies are read, and after a restart only what is missing.
///
/// Partitions of which this node has nearly nothing are first copied from one holder in the order of its log
/// (``BulkRequest``), which is several times as fast. That copy never counts: the passes still compare everything.
///
/// If a held partition has lost records, it is pulled in the same way (``DamageRepair``).
///
/// A new node must not get a view before it knows the membership of the cluster that it joins. In a ring of its own
/// there are no other holders, so it would claim every partition, which is right only when a cluster is created.
///
/// A pull is as fast as the store, with at most two of its batches in memory. After a restart, claimed
/// partitions are not read again, and of the others only the hashes are compared (riak_core#994: a transfer that always
/// starts from zero may never end).
package struct InboundTransfer: TransferMachine, Sendable {
    private(set) var view: TransferView?
    /// The partitions that this node owns but does not hold, and the damaged ones that it can restore from other
    /// holders.
    private(set) var needed: PartitionSet
    private(set) var bulkCopies: BulkCopyScheduler
    private(set) var pulls: PullScheduler = PullScheduler()
    private(set) var claims: Claims
    private(set) var context: InboundContext
    private var damageRepair: DamageRepair

    /// Creates a state machine for a ring of `partitionCount` partitions. It does nothing before the first view.
    package init(
        partitionCount: Int, configuration: InboundTransferConfiguration = InboundTransferConfiguration(), seed: UInt64
    ) {
        needed = .none(of: partitionCount)
        bulkCopies = BulkCopyScheduler(partitionCount: partitionCount)
        claims = Claims(partitionCount: partitionCount)
        context = InboundContext(configuration, seed: seed)
        damageRepair = DamageRepair(partitionCount: partitionCount)
    }

    /// The partitions of which this node's copies have lost records.
    package var damaged: PartitionSet { damageRepair.partitions }

    /// Handles an event in O(sources), or O(partitions × replicas) for a new view.
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let view):
            change(to: view, at: now)
            bulkCopies.plan(needed: needed, from: pulls.sources, view, in: &context, into: &effects)
        case .answered(let ticket, _, _), .failed(let ticket), .stored(let ticket, _):
            if bulkCopies.awaits(ticket) {
                bulkCopies.receive(event, for: ticket, at: now, in: &context, into: &effects)
            } else if pulls.awaits(ticket), let view {
                pulls.receive(
                    event, for: ticket, needed: needed, claims: &claims, view, at: now, in: &context, into: &effects)
            } else {
                return  // The result is late.
            }
        case .returned(let node):
            pulls.resetBackoff(of: node, at: now)
        case .damaged(let partitions):
            damageRepair.noteDamagedRecords(in: partitions)
            beginRepair(of: partitions, at: now)
        case .inventory(let inventory):
            guard inventory.mayLackRecords else { return }
            beginRepair(of: .all(of: needed.capacity), at: now)
        case .viewAdopted, .storedWithoutOwning, .hintAdded, .partitionDirtied, .paused, .directed, .generationSeen:
            return
        }
        proceed(at: now, into: &effects)
    }

    /// Handles timeouts of requests, tries holders again after their backoff, and makes claims that are due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        pulls.expire(at: now, in: &context)
        bulkCopies.expire(at: now, in: &context)
        claims.expire(at: now)
        proceed(at: now, into: &effects)
    }

    /// The next timeout, attempt or claim; O(sources).
    package var nextDeadline: Instant? {
        guard let view, !pulls.sources.isEmpty else { return claims.nextDeadline }
        return claims.nextDeadline.orEarlier(bulkCopies.nextDeadline(in: context))
            .orEarlier(pulls.nextDeadline(copying: bulkCopies.partitions, view, in: context))
    }

    /// Stops repairing this node's own copies, because an operator has given up what they lack.
    package mutating func giveUpRepair(at now: Instant) {
        damageRepair = DamageRepair(partitionCount: needed.capacity)
        if let view { change(to: view, at: now) }
    }

    /// Applies a view: determines what is needed and from whom, and discards progress that is no longer valid.
    private mutating func change(to next: TransferView, at now: Instant) {
        // A holder may not have known this node as an owner when it sent its copy for a repair.
        if let view { pulls.readAgain(view.held.subtracting(next.held)) }
        view = next
        let before = needed
        needed = next.owned.subtracting(next.held)
        needed.formUnion(damageRepair.needed(under: next))
        // If a partition is lost and comes back later, it is read from the start: this node may have dropped entries
        // meanwhile.
        claims.keepOnly(needed)
        pulls.update(needed: needed, claimed: claims.claimed, next)
        // Whether a partition is complete depends on its holders, which may have changed.
        claims.claimable = needed.subtracting(claims.claimed).filtered { pulls.isComplete($0, next) }
        pulls.skip(claims.claimable)
        context.meter.update(needed: needed, before: before, next, at: now)
        context.meter.keepOnly(pulls.sources.map(\.node))
    }

    /// Claims what is complete, and sends the requests for the rest. Every event that matters ends here.
    private mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view else { return }
        claimIfDue(view, at: now, into: &effects)
        bulkCopies.sendRequests(view, at: now, in: &context, into: &effects)
        pulls.startPulls(
            copying: bulkCopies.partitions, damaged: damaged, view, at: now, in: &context, into: &effects)
    }

    /// Claims the complete partitions that this node does not hold, and reports those that were damaged as restored.
    private mutating func claimIfDue(_ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>)
    {
        guard let complete = claims.takeIfDue(of: needed, every: context.configuration.claimInterval, at: now) else {
            return
        }
        let new: PartitionSet = complete.subtracting(view.held)
        if !new.isEmpty {
            effects.emit(.claim(new))
            claims.noteClaim(of: new, until: now.advanced(by: context.configuration.claimTimeout))
        }
        let restored: PartitionSet = damageRepair.end(complete)
        if !restored.isEmpty {
            effects.emit(.restored(restored))
            // The ring does not show that a copy is damaged, so no view will follow.
            change(to: view, at: now)
        }
    }

    /// Reads partitions from their other holders again, because this node's copies have lost records.
    private mutating func beginRepair(of partitions: PartitionSet, at now: Instant) {
        pulls.readAgain(partitions)
        damageRepair.begin(partitions)
        if let view { change(to: view, at: now) }
    }

    /// Returns how many copies a new owner must merge before it can hold a partition with `owners` owners and `holders`
    /// other holders.
    ///
    /// Earlier writes were acknowledged by a quorum, so all of them are found if at most quorum − 1 copies are not
    /// read. If there are fewer holders than owners, copies may have been lost with removed members, and count as not
    /// read. For example, if one of three members was removed, one of the two others may have missed a write, so both
    /// must be read.
    package static func requiredCopies(owners: Int, holders: Int) -> Int {
        let quorum = owners / 2 + 1
        return min(holders, max(holders, owners) - quorum + 1)
    }
}
