import PlantedBugs
import Ring
import StateMachines

/// A holder from which this node pulls partitions.
///
/// A *pull* requests one batch, and a *pass* is a series of pulls through some partitions, in the order of their
/// tokens. While a batch is being stored, the next one is requested, but none after it.
///
/// ```
///          requestBatch                    the own entries are listed            the batch arrives
///   idle ───────────────► scanning ──────────────────────────────────► pulling ───────────────────► received
///    ▲ ▲                                                                  │                            │
///    │ └───────────── failure, timeout, busy or differentView ────────────┘                            │
///    └─────────────── the batch before it is on disk, and this one is being stored ────────────────────┘
/// ```
/// The state of a partition is the combination of the sets that contain it. They are sets because a view or a batch
/// changes many partitions at once.
///
/// | sets | state of the partition |
/// |---|---|
/// | none | nothing is needed from this holder |
/// | `wanted` | waits for the next pass, and for its bulk copy if it has one |
/// | `wanted`, `pass` | is read in this pass |
/// | `wanted`, `refused` | was refused by the holder in this pass, and waits for the next |
/// | `done` | was read completely, and counts unless it is `unsound` |
struct PullSource: Sendable {
    /// The request for the next batch.
    private enum Phase: Sendable {
        /// There is none.
        case idle
        /// The store scans what this node has already, so that the holder need not send it.
        case scanning(TransferTicket)
        /// The batch has been requested.
        case pulling(TransferTicket, deadline: Instant)
        /// The batch has arrived, and is stored after the one before it.
        case received(PulledBatch, byteCount: Int)
    }

    /// A batch that is being stored. Then the pass continues at `next`, or ends if that is `nil`.
    private struct Merge: Sendable {
        let ticket: TransferTicket
        let next: UInt64?
        let byteCount: Int
    }

    /// The number of entries to scan at a time. There can be more if several keys have the same token.
    private static let scanLimit: Int = HandoffLimits.offerEntries / 2

    let node: NodeID
    private var phase: Phase = .idle
    private var merge: Merge?
    /// The partitions to read from it.
    var wanted: PartitionSet
    /// The partitions that have been read completely and merged.
    private(set) var done: PartitionSet
    private(set) var unsound: UnsoundCopies
    /// The partitions that this pass covers, each from its first token on.
    private(set) var pass: PartitionSet
    /// The partitions that the holder has refused in this pass.
    private var refused: PartitionSet
    /// Everything in this pass before this token has been merged.
    private var cursor: UInt64 = 0
    /// What this node has of the pass from ``position`` on, or `nil` if that has to be scanned.
    private var known: KnownEntries?
    /// The end of the backoff, or of the last pass.
    private(set) var readyAt: Instant = .zero
    private var backoff: Backoff = Backoff()
    /// Counts the passes after which only unsound copies were wanted. Unlike a failure, no batch makes up for those.
    private var futility: Backoff = Backoff()
    /// The number of pulls that have timed out since the last batch.
    private var timeouts: Int = 0
    /// The average size of a partition at the holder, in bytes, or `nil` before the holder has reported it.
    private(set) var bytesPerPartition: UInt64?

    init(node: NodeID, partitionCount: Int) {
        self.node = node
        wanted = .none(of: partitionCount)
        done = .none(of: partitionCount)
        unsound = UnsoundCopies(partitionCount: partitionCount)
        pass = .none(of: partitionCount)
        refused = .none(of: partitionCount)
    }

    // MARK: - The steps of a pass, in order

    /// Begins to read some of the wanted partitions.
    mutating func beginPass(over partitions: PartitionSet, _ view: TransferView) {
        refused = .none(of: refused.capacity)
        unsound.beginPass()
        pass = partitions
        cursor = pass.first { _ in true }.map { view.tokenSpace.tokens(of: $0).lowerBound } ?? 0
        known = nil
    }

    /// Requests the next batch. If necessary, the store first lists what this node has of it, so that the holder need
    /// not send that. It leaves out this node's `damaged` partitions, whose records may be listed but not readable.
    mutating func requestBatch(
        damaged: PartitionSet, _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        if let known { return pull(besides: known, view, at: now, in: &context, into: &effects) }
        let ticket: TransferTicket = context.tickets.next()
        phase = .scanning(ticket)
        effects.emit(.store(.scan(pass.subtracting(damaged), from: position, limit: Self.scanLimit), ticket))
    }

    /// Handles a result that the pass ``awaits(_:)``. If it has stored a batch, returns the partitions that have become
    /// ``done``, which may be none. ``endPassIfRead(incomplete:at:in:)`` must follow then.
    mutating func receive(
        _ result: TransferEvent, for ticket: TransferTicket, _ view: TransferView, at now: Instant,
        in context: inout InboundContext, into effects: inout Effects<TransferEffect>
    ) -> PartitionSet? {
        switch result {
        case .stored(_, let answer) where merge?.ticket == ticket:
            return mergeFinished(answer, view, at: now, in: &context, into: &effects)
        case .stored(_, let answer):
            scanFinished(answer, view, at: now, in: &context, into: &effects)
        case .answered(_, let response, let size):
            return sourceAnswered(response, size: size, view, at: now, in: &context, into: &effects)
        case .failed:
            backOff(at: now, in: &context)
        default:
            preconditionFailure("\(result) is not a result")
        }
        return nil
    }

    /// Pulls what is not in the store's list.
    private mutating func scanFinished(
        _ answer: StorageAnswer, _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        guard case .scanned(let entries, let next) = answer, makesProgress(to: next) else {
            return backOff(at: now, in: &context)
        }
        let isTooLong: Bool = entries.count > HandoffLimits.offerEntries
        let listed: KnownEntries = KnownEntries(isTooLong ? [] : entries, through: next.map { $0 - 1 } ?? .max)
        known = listed
        pull(besides: listed, view, at: now, in: &context, into: &effects)
    }

    /// Asks the holder for the next entries that this node lacks. The control plane adds the request's `placement`.
    private mutating func pull(
        besides known: KnownEntries, _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) {
        let request: PullRequest = PullRequest(
            partitions: pass, from: position, byteLimit: context.configuration.batchBytes, known: known,
            epoch: view.epoch)
        let ticket: TransferTicket = context.tickets.next()
        // The next entry may be too large for the usual time.
        let timeout: Duration = max(
            context.configuration.requestTimeout, timeouts > 1 ? HandoffLimits.largeTimeout : .zero)
        phase = .pulling(ticket, deadline: now.advanced(by: timeout))
        effects.emit(.send(.pull(request), to: node, ticket))
    }

    /// Takes out of the pass what the holder cannot give, and stores its batch.
    private mutating func sourceAnswered(
        _ response: HandoffResponse, size byteCount: Int, _ view: TransferView, at now: Instant,
        in context: inout InboundContext, into effects: inout Effects<TransferEffect>
    ) -> PartitionSet? {
        guard case .pulled(let batch) = response, makesProgress(to: batch.next) else {
            if case .differentView = response { effects.emit(.exchangeNeeded(with: node)) }
            backOff(at: now, in: &context)
            return nil
        }
        timeouts = 0
        let refusals: PartitionSet = pass.intersection(batch.refused)
        if !refusals.isEmpty { effects.emit(.exchangeNeeded(with: node)) }
        pass.subtract(refusals)
        refused.formUnion(refusals)
        // If a copy was unsound before and still is, the rest of it is not read.
        pass.subtract(unsound.note(pass.intersection(batch.damaged)))
        estimateSize(from: batch, view)
        context.throttle.charge(byteCount, at: now)
        phase = .received(batch, byteCount: byteCount)
        return storeReceived(view, at: now, in: &context, into: &effects)
    }

    /// Stores the batch that has arrived, unless an earlier one is being stored. An empty one is finished at once.
    private mutating func storeReceived(
        _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) -> PartitionSet? {
        guard merge == nil, case .received(let batch, let byteCount) = phase else { return nil }
        let begun: Merge = Merge(ticket: context.tickets.next(), next: batch.next, byteCount: byteCount)
        (phase, merge) = (.idle, begun)
        let position: UInt64 = position
        if let end = known?.through, end < position { known = nil }
        known?.entries.removeAll { $0.token < position }
        if batch.entries.isEmpty { return mergeFinished(.done, view, at: now, in: &context, into: &effects) }
        effects.emit(.store(.merge(batch.entries), begun.ticket))
        return nil
    }

    /// Moves the cursor behind a batch that is on disk, and stores the next one. Returns the partitions that have
    /// become ``done``, or `nil` if the merge has failed.
    private mutating func mergeFinished(
        _ answer: StorageAnswer, _ view: TransferView, at now: Instant, in context: inout InboundContext,
        into effects: inout Effects<TransferEffect>
    ) -> PartitionSet? {
        guard let stored = merge.take(), answer == .done || PlantedBug.cursorIsAheadOfDisk.isPlanted else {
            known = nil
            backOff(at: now, in: &context)
            return nil
        }
        context.meter.count(stored.byteCount, from: node, at: now)
        var read: PartitionSet =
            stored.next.map { next in pass.filtered { view.tokenSpace.tokens(of: $0).upperBound < next } } ?? pass
        cursor = stored.next ?? 0
        pass.subtract(read)
        wanted.subtract(read)
        done.formUnion(read)
        unsound.finish(read)
        guard !pass.isEmpty else { return read }
        // Unless the request for the next batch has failed meanwhile.
        if readyAt <= now { backoff.reset() }
        if let more = storeReceived(view, at: now, in: &context, into: &effects) { read.formUnion(more) }
        return read
    }

    /// Ends the pass if nothing is left of it. The next one has to wait if it repeats partitions: refused ones, or
    /// `incomplete` ones whose copy was unsound.
    mutating func endPassIfRead(incomplete: PartitionSet, at now: Instant, in context: inout InboundContext) {
        guard pass.isEmpty else { return }
        let again: PartitionSet = unsound.partitions.intersection(incomplete)
        wanted.formUnion(again)
        if !again.isEmpty, wanted == again {
            phase = .idle
            readyAt = context.failForLong(&futility, at: now)
            return
        }
        futility.reset()
        guard refused.isEmpty, again.isEmpty else { return backOff(at: now, in: &context) }
        phase = .idle
        backoff.reset()
        readyAt = now
    }

    // MARK: - Failures

    /// Fails a pull that has timed out.
    mutating func expire(at now: Instant, in context: inout InboundContext) {
        guard let timeout, timeout <= now else { return }
        timeouts += 1
        backOff(at: now, in: &context)
    }

    /// Ends the current request, and delays the next. The pass continues at its cursor.
    private mutating func backOff(at now: Instant, in context: inout InboundContext) {
        phase = .idle
        readyAt = context.fail(&backoff, at: now)
    }

    /// Ends the backoff: the next attempt can start now, and the delay after the next failure is the shortest one.
    mutating func resetBackoff(at now: Instant) {
        guard backoff.failures + futility.failures > 0 else { return }
        backoff.reset()
        futility.reset()
        readyAt = min(readyAt, now)
    }

    // MARK: - State

    /// Returns whether the pass waits for the result with this ticket.
    func awaits(_ ticket: TransferTicket) -> Bool {
        switch phase {
        case .scanning(ticket), .pulling(ticket, _): true
        default: merge?.ticket == ticket
        }
    }

    /// When the pull that is under way fails.
    var timeout: Instant? { if case .pulling(_, let deadline) = phase { deadline } else { nil } }

    /// Whether a batch is requested or being stored.
    var isActive: Bool {
        if case .idle = phase { merge != nil } else { true }
    }

    /// Whether this node can request a batch now: the next one of this pass, or the first one of another pass.
    var isFree: Bool {
        guard case .idle = phase else { return false }
        return merge.map { $0.next != nil && !pass.isEmpty } ?? true
    }

    /// Whether its copy of a partition has been read, and counts for a claim.
    func counts(for partition: PartitionID) -> Bool { done.contains(partition) && !unsound.contains(partition) }

    /// The first token of the next batch to request.
    private var position: UInt64 { merge?.next ?? cursor }

    /// Whether a scan or a batch ends after ``position``. Otherwise the same one would be requested forever.
    private func makesProgress(to next: UInt64?) -> Bool { next.map { $0 > position } ?? true }

    /// Estimates the size of the holder's partitions from what it has left of this pass.
    private mutating func estimateSize(from batch: PulledBatch, _ view: TransferView) {
        guard let next = batch.next else { return }
        let left: Int = pass.count { view.tokenSpace.tokens(of: $0).upperBound >= next }
        if left > 0 { bytesPerPartition = batch.bytesLeft / UInt64(left) }
    }

    // MARK: - A new view

    /// Removes all partitions that this node does not need any longer.
    mutating func keepOnly(_ needed: PartitionSet) {
        wanted = wanted.intersection(needed)
        done = done.intersection(needed)
        unsound.keepOnly(needed)
        pass = pass.intersection(wanted)
        refused = refused.intersection(needed)
        if wanted.isEmpty { phase = .idle }
        // Other partitions do not wait for the unsound ones.
        if futility.failures > 0, !wanted.subtracting(unsound.partitions).isEmpty { resetBackoff(at: .zero) }
    }

    /// Leaves out partitions that are complete without this holder.
    mutating func skip(_ complete: PartitionSet) {
        wanted.subtract(complete)
        pass.subtract(complete)
    }

    /// Forgets that partitions were read, because this node has lost some of their records again.
    mutating func readAgain(_ partitions: PartitionSet) {
        done.subtract(partitions)
        pass.subtract(partitions)
        // A copy that is known to be unsound is not read to its end.
        unsound.keepOnly(done)
    }
}

extension PullSource {
    /// Returns the partitions that a source at another site does not send yet, because one at this node's site can.
    /// Then only what that one lacks crosses the link.
    func partitionsLeft(toSiteAmong sources: [PullSource], _ view: TransferView) -> PartitionSet {
        var nearer: PartitionSet = .none(of: view.partitionCount)
        guard view.hasSite, !view.isInSite(node) else { return nearer }
        for other in sources where view.isInSite(other.node) && view.isReachable(other.node) {
            nearer.formUnion(other.wanted.subtracting(other.done))
        }
        return nearer
    }
}
