import Ring
public import StateMachines

/// The pace of an ``InboundTransfer``.
public struct InboundTransferConfiguration: Sendable {
    /// The maximum number of holders to pull or copy from at a time. At most two batches of each pull are in memory.
    public var streams: Int
    /// The approximate size of a batch, in bytes.
    public var batchBytes: Int
    /// The maximum number of batches of bulk copies that are requested or being stored. With 0, there are no such
    /// copies.
    public var bulkBatches: Int
    /// The time after which a request for a batch counts as failed.
    public var requestTimeout: Duration
    /// The delays after failures and refusals.
    public var backoff: BackoffConfiguration
    /// The minimum time between two claims, each of which changes the ring. The last one is made at once.
    public var claimInterval: Duration
    /// The time after which a claim is repeated if the ring does not show it.
    public var claimTimeout: Duration
    /// The maximum number of bytes to receive per second, over all streams; `nil` for no limit.
    public var bytesPerSecond: UInt64?

    /// Creates a configuration. It has at least one stream, and batches of at least one byte.
    public init(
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
///  a partition:   needed ──► bulk copy (``BulkCopy``, optional) ──► pulled from each holder ──► complete ──► claimed
///
///  the pulls from each holder with partitions that this node needs:
///
///          free stream, holder reachable,
///          no backoff or throttling              known entries are scanned           batch
///   idle ───────────────────────────────► scanning ──────────────────────► pulling ───────► received
///    ▲ ▲                                                                     │                 │
///    │ └─────────── failure, timeout, busy or differentView ─────────────────┘                 │
///    └────────── the batch before it is on disk, and this one is being stored ─────────────────┘
/// ```
/// A partition is complete when the copies of all reachable holders have been merged, and at least
/// ``requiredCopies(owners:holders:)``, so that every earlier write is included. If the partition has no holders, it is
/// complete at once. A copy counts only if its holder knew this node as an owner during the whole pull of the partition
/// (see ``TransferView/refusals(of:by:)``).
///
/// A holder is read in passes. A pass covers some of the partitions that this node needs from that holder, in the order
/// of their tokens, and its cursor is the first token that was not merged yet. No partition is in the passes of two
/// holders at once.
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
/// While a batch is being stored, the next one is requested, but none after it. So the transfer is as fast as the
/// store, with at most two batches per stream in memory. After a failure, a pass continues at its cursor. After a
/// restart, claimed partitions are not read again, and of the others only the hashes are compared (riak_core#994: a
/// transfer that always starts from zero may never end).
public struct InboundTransfer: TransferMachine, Sendable {
    let configuration: InboundTransferConfiguration
    var generator: SeededGenerator
    var tickets = TicketSource()
    var view: TransferView?
    /// The partitions that this node owns but does not hold, and the damaged ones that it can restore from other
    /// holders.
    var needed: PartitionSet
    var damageRepair: DamageRepair
    var bulkHistory: BulkHistory
    var claims: Claims
    var sources = InboundSources()
    var throttle: Throttle
    var meter = RateMeter()
    var transferredCount = 0

    /// Creates a state machine for a ring of `partitionCount` partitions. It does nothing before the first view.
    public init(
        partitionCount: Int, configuration: InboundTransferConfiguration = InboundTransferConfiguration(), seed: UInt64
    ) {
        self.configuration = configuration
        generator = SeededGenerator(seed: seed)
        throttle = Throttle(bytesPerSecond: configuration.bytesPerSecond)
        needed = .none(of: partitionCount)
        damageRepair = DamageRepair(partitionCount: partitionCount)
        bulkHistory = BulkHistory(partitionCount: partitionCount)
        claims = Claims(partitionCount: partitionCount)
    }

    /// Handles an event in O(sources), or O(partitions × replicas) for a new view.
    public mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let view):
            change(to: view, at: now)
            planBulkCopies(view, into: &effects)
        case .returned(let node):
            if let index = sources.firstIndex(where: { $0.node == node }) {
                sources[index].resetBackoff(at: now)
            }
        case .answered(let ticket, _, _), .failed(let ticket), .stored(let ticket, _):
            guard handleResult(event, for: ticket, at: now, into: &effects) else { return }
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

    /// Applies a view: determines what is needed and from whom, and discards progress that is no longer valid.
    mutating func change(to view: TransferView, at now: Instant) {
        let before = needed
        needed = view.owned.subtracting(view.held)
        needed.formUnion(planRepairs(under: view))
        updateProgress(neededBefore: before, view, at: now)
        self.view = view
        // If a partition is lost and comes back later, it is read from the start: this node may have dropped entries
        // meanwhile.
        claims.keepOnly(needed)
        sources.update(needed: needed, claimed: claims.claimed, view)
        // Whether a partition is complete depends on its holders, which may have changed.
        claims.claimable = needed.subtracting(claims.claimed).filtered { sources.isComplete($0, view) }
        sources.skip(claims.claimable)
    }

    /// Passes a result to the bulk copy or the pass that waits for it. Returns `false` if it comes too late.
    private mutating func handleResult(
        _ event: TransferEvent, for ticket: TransferTicket, at now: Instant, into effects: inout Effects<TransferEffect>
    ) -> Bool {
        for index in sources.indices {
            if let awaited = sources[index].bulk?.awaited(ticket) {
                let result = BulkResult(event, for: awaited)
                continueBulkCopy(from: index, with: result, for: ticket, at: now, into: &effects)
                return true
            }
            if let awaited = sources[index].awaited(ticket) {
                continuePass(from: index, with: PassResult(event, for: awaited), at: now, into: &effects)
                return true
            }
        }
        return false
    }

    /// Claims what is complete, and starts the requests for the rest. Every event that matters ends here.
    private mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view else { return }
        if let complete = claims.takeIfDue(of: needed, every: configuration.claimInterval, at: now) {
            claim(complete.subtracting(view.held), at: now, into: &effects)
            reportRestored(complete, view, at: now, into: &effects)
        }
        sendBulkRequests(view, at: now, into: &effects)
        startPulls(view, at: now, into: &effects)
    }

    private mutating func claim(
        _ partitions: PartitionSet, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard !partitions.isEmpty else { return }
        effects.emit(.claim(partitions))
        claims.noteClaim(of: partitions, until: now.advanced(by: configuration.claimTimeout))
    }

    /// Handles timeouts of requests, tries holders again after their backoff, and makes claims that are due.
    public mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        expirePulls(at: now)
        expireBulkRequests(at: now, into: &effects)
        claims.expire(at: now)
        proceed(at: now, into: &effects)
    }

    /// The next timeout, attempt or claim; O(sources).
    public var nextDeadline: Instant? { claims.nextDeadline.orEarlier(nextBulkDeadline).orEarlier(nextPullDeadline) }

    /// Returns how many copies a new owner must merge before it can hold a partition with `owners` owners and `holders`
    /// other holders.
    ///
    /// Earlier writes were acknowledged by a quorum, so all of them are found if at most quorum − 1 copies are not
    /// read. If there are fewer holders than owners, copies may have been lost with removed members, and count as not
    /// read. For example, if one of three members was removed, one of the two others may have missed a write, so both
    /// must be read.
    public static func requiredCopies(owners: Int, holders: Int) -> Int {
        let quorum = owners / 2 + 1
        return min(holders, max(holders, owners) - quorum + 1)
    }
}
