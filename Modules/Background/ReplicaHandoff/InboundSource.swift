import Ring
import StateMachines

/// A holder from which this node pulls partitions.
///
/// The state of a partition is the combination of the sets that contain it. They are sets because a view or a batch
/// changes many partitions at once.
///
/// | sets | state of the partition |
/// |---|---|
/// | none | nothing is needed from this holder |
/// | `wanted` | waits for the next pass |
/// | `wanted`, those of `bulk` | is copied in bulk, and then waits for a pass |
/// | `wanted`, `pass` | is read in this pass |
/// | `wanted`, `refused` | was refused by the holder in this pass, and waits for the next |
/// | `done` | was read completely, and counts unless it is `unsound` |
struct InboundSource: Sendable {
    /// The request for the next batch.
    enum Phase: Sendable {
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
    struct Merge: Sendable {
        let ticket: TransferTicket
        let next: UInt64?
        let byteCount: Int
    }

    let node: NodeID
    var phase = Phase.idle
    var merge: Merge?
    /// The bulk copy from it. No pass has these partitions until that is over.
    var bulk: BulkCopy?
    /// The partitions to read from it.
    var wanted: PartitionSet
    /// The partitions that have been read completely and merged.
    var done: PartitionSet
    var unsound: UnsoundCopies
    /// The partitions that this pass covers, each from its first token on.
    var pass: PartitionSet
    /// The partitions that the holder has refused in this pass.
    var refused: PartitionSet
    /// Everything in this pass before this token has been merged.
    var cursor: UInt64 = 0
    /// What this node has of the pass from ``position`` on, or `nil` if that has to be scanned.
    var known: KnownEntries?
    var readyAt = Instant.zero
    var backoff = Backoff()
    var bytesMerged: UInt64 = 0
    /// The average size of a partition at the holder, in bytes, or `nil` before the holder has reported it.
    var bytesPerPartition: UInt64?

    init(node: NodeID, partitionCount: Int) {
        self.node = node
        wanted = .none(of: partitionCount)
        done = .none(of: partitionCount)
        unsound = UnsoundCopies(partitionCount: partitionCount)
        pass = .none(of: partitionCount)
        refused = .none(of: partitionCount)
    }

    /// Returns which result has this ticket, or `nil` if the pass does not wait for it.
    func awaited(_ ticket: TransferTicket) -> AwaitedResult? {
        switch phase {
        case .scanning(ticket): .scan
        case .pulling(ticket, _): .response
        default: merge?.ticket == ticket ? .merge : nil
        }
    }

    /// Whether a batch is requested or being stored.
    var isActive: Bool {
        if case .idle = phase { merge != nil } else { true }
    }

    /// Whether this node can request a batch now: the next one of this pass, or the first one of another pass.
    var isFree: Bool {
        guard case .idle = phase else { return false }
        return merge.map { $0.next != nil && !pass.isEmpty } ?? true
    }

    /// The first token of the next batch to request.
    var position: UInt64 { merge?.next ?? cursor }

    /// Ends the backoff: the next attempt can start now, and the delay after the next failure is the shortest one.
    mutating func resetBackoff(at now: Instant) {
        guard backoff.failures > 0 else { return }
        backoff.reset()
        readyAt = min(readyAt, now)
    }

    /// Whether its copy of a partition has been read, and counts for a claim.
    func counts(for partition: PartitionID) -> Bool { done.contains(partition) && !unsound.contains(partition) }

    // MARK: - A pass

    /// Begins to read some of the wanted partitions.
    mutating func beginPass(over partitions: PartitionSet, _ view: TransferView) {
        refused = .none(of: refused.capacity)
        unsound.beginPass()
        pass = partitions
        cursor = pass.first { _ in true }.map { view.tokenSpace.tokens(of: $0).lowerBound } ?? 0
        known = nil
    }

    /// Whether a scan or a batch ends after ``position``. Otherwise the same one would be requested forever.
    func makesProgress(to next: UInt64?) -> Bool { next.map { $0 > position } ?? true }

    /// Notes what this node has before the token `next`. Returns it as a request lists it, or `nil` without progress.
    mutating func noteKnown(_ entries: [OfferRequest.Entry], before next: UInt64?) -> KnownEntries? {
        guard makesProgress(to: next) else { return nil }
        let isTooLong = entries.count > HandoffLimits.offerEntries
        known = KnownEntries(isTooLong ? [] : entries, through: next.map { $0 - 1 } ?? .max)
        return known
    }

    /// Takes the partitions that the holder refuses out of the pass. Returns whether there were any.
    mutating func noteRefusals(_ partitions: PartitionSet) -> Bool {
        let new = pass.intersection(partitions)
        pass.subtract(new)
        refused.formUnion(new)
        return !new.isEmpty
    }

    /// Keeps a batch until it can be stored.
    mutating func noteArrival(of batch: PulledBatch, byteCount: Int, _ view: TransferView) {
        // If a copy was unsound before and still is, the rest of it is not read.
        pass.subtract(unsound.note(pass.intersection(batch.damaged)))
        estimateSize(from: batch, view)
        phase = .received(batch, byteCount: byteCount)
    }

    /// Estimates the size of the holder's partitions from what it has left of this pass.
    private mutating func estimateSize(from batch: PulledBatch, _ view: TransferView) {
        guard let next = batch.next else { return }
        let left = pass.count { view.tokenSpace.tokens(of: $0).upperBound >= next }
        if left > 0 { bytesPerPartition = batch.bytesLeft / UInt64(left) }
    }

    /// Returns the entries of the batch that has arrived, and the ticket for their merge; `nil` if there is no such
    /// batch, or the one before it is still being stored.
    mutating func beginMerge(_ tickets: inout TicketSource) -> (entries: [TransferEntry], ticket: TransferTicket)? {
        guard merge == nil, case .received(let batch, let byteCount) = phase else { return nil }
        let ticket = tickets.next()
        phase = .idle
        merge = Merge(ticket: ticket, next: batch.next, byteCount: byteCount)
        let position = position
        if let end = known?.through, end < position { known = nil }
        known?.entries.removeAll { $0.token < position }
        return (batch.entries, ticket)
    }

    /// Moves the cursor behind a batch that is on disk. Returns the partitions that are ``done`` now.
    mutating func finish(_ stored: Merge, _ view: TransferView) -> PartitionSet {
        merge = nil
        bytesMerged += UInt64(clamping: stored.byteCount)
        let read =
            stored.next.map { next in pass.filtered { view.tokenSpace.tokens(of: $0).upperBound < next } } ?? pass
        cursor = stored.next ?? 0
        pass.subtract(read)
        wanted.subtract(read)
        done.formUnion(read)
        unsound.finish(read)
        return read
    }

    /// Ends the pass. Returns `false` if the next has to wait, because it repeats partitions: refused ones, or
    /// `incomplete` ones whose copy was unsound.
    mutating func endPass(incomplete: PartitionSet, at now: Instant) -> Bool {
        phase = .idle
        let again = unsound.partitions.intersection(incomplete)
        wanted.formUnion(again)
        guard refused.isEmpty, again.isEmpty else { return false }
        backoff.reset()
        readyAt = now
        return true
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
