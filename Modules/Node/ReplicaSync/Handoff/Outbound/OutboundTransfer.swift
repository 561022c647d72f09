import PlantedBugs
import Ring
import StateMachines

/// Sends the owners what this node has of partitions that it does not own, and drops each entry once every owner has
/// it.
///
/// ```
///  each partition with entries that this node does not own:
///
///   held: every owner holds it, all shards know this ──► due ◄───────── backoff ──────┐
///   not held: storedWithoutOwning, inventory ──────────►  │                           │
///                                                         │ free slot                 │ failure, or new or
///                                                         ▼                           │ changed entries
///   parked ◄──── an owner is unreachable ───────────── pushing (offer, deliver; ──────┤
///      └──── it can be reached again ─► due            drop entries if not held)      ├─► not held: done
///                                                                                     └─► held: relinquish,
///                                                                                         then due as not held
/// ```
/// While this node holds a partition, it serves reads and writes of it until every owner holds it too. Then it sends
/// them what they lack, and when every owner has confirmed all entries, it relinquishes the partition. The claims of
/// the owners alone are not sufficient: nodes that do not know a claim yet may have acknowledged writes without the new
/// holder, and a read quorum may need the copy here to find them.
///
/// The entries of partitions that this node does not hold are sent in the same way. An entry is dropped if *every*
/// owner has confirmed its current state, this node still neither owns nor holds the partition in its latest view, and
/// the entry has not changed. If an owner cannot be reached, no entries are dropped and the partition is not
/// relinquished, but the other owners still receive what they lack.
///
/// If this node becomes an owner of a partition before its entries were handed off, it still sends them to the other
/// owners.
///
/// The driver must carry out drops and merges in the order of the effects and requests that caused them. Otherwise, if
/// the partition returns to this node, an old drop could delete entries that were merged since.
package struct OutboundTransfer: TransferMachine, Sendable {
    /// A push that is in progress.
    struct ActivePush: Sendable {
        var push: PartitionPush
        /// The other owners of the partition when the push began.
        let owners: [NodeID]
        /// Whether to drop entries that every owner has confirmed: this node neither owns nor holds the partition.
        let drops: Bool
        var dropTicket: TransferTicket?
        /// Whether an entry was stored since the push began.
        var hasNewEntries = false
        /// Whether it began after the partition was last added to the ``OutboundTransfer/backlog``.
        var coversBacklog: Bool = true

        /// Whether the push includes every owner. Entries can be dropped only then.
        var targetsEveryOwner: Bool {
            if PlantedBug.strayIsDroppedTooEarly.isPlanted { return true }
            return push.targets.count == owners.count
        }

        /// The entries to drop after a batch: strays that every owner has confirmed. Those that are damaged for good go
        /// too, because they can never be delivered, and would hold up reaping and a departure.
        var entriesToDrop: [OfferRequest.Entry] {
            guard drops, targetsEveryOwner else { return [] }
            return push.confirmed + push.destroyed.map { OfferRequest.Entry(destroyedAt: $0.token) }
        }
    }

    let configuration: TransferConfiguration
    var generator: SeededGenerator
    var tickets = TicketSource()
    var view: TransferView?
    /// The epoch of the latest view that all shards use.
    var adopted: RingEpoch?
    var isPaused = false
    /// The partitions of which this node may have entries to hand off: those with strays, ``formerStrays``, and held
    /// ones that every owner holds.
    package var pending: PartitionSet { queue.pending }
    /// The pending partitions whose last push was incomplete because the disk failed to read.
    package internal(set) var failedReads: PartitionSet
    /// The pending partitions of which this node has become an owner, without holding them before. The other owners may
    /// lack its entries.
    var formerStrays: PartitionSet
    /// The pending partitions with strays from a handover, or that an owner has missed by its absence or a failure. One
    /// complete push ends that, so the backlog empties under a steady load too.
    var backlog: PartitionSet
    /// Since when an owner has missed each partition of the ``backlog``. A handover alone has no entry. Never iterated.
    var backlogStarts: [PartitionID: WaitingWrites] = [:]
    var queue: PushQueue
    var pushes: [ActivePush] = []
    var handedOver: Relinquishments
    var throttle: Throttle

    /// Creates a state machine for a ring of `partitionCount` partitions. It does nothing before the first view.
    package init(
        partitionCount: Int, configuration: TransferConfiguration = TransferConfiguration(), seed: UInt64
    ) {
        self.configuration = configuration
        generator = SeededGenerator(seed: seed)
        throttle = Throttle(bytesPerSecond: configuration.bytesPerSecond)
        queue = PushQueue(partitionCount: partitionCount)
        failedReads = .none(of: partitionCount)
        formerStrays = .none(of: partitionCount)
        backlog = .none(of: partitionCount)
        handedOver = Relinquishments(partitionCount: partitionCount)
    }

    /// The owners that may lack strays from a handover, or from the absence of one. A node can occur several times.
    package var behind: [NodeID] { backlog.flatMap(awaitingOwners(of:)) }

    /// Returns the strays that wait for some nodes. A partition counts with all of its `records`, for each of them.
    package func waiting(for nodes: [NodeID], records: (PartitionID) -> Int) -> [WaitingWrites] {
        backlog.compactMap {
            backlogStarts[$0]?.with(count: records($0) * awaitingOwners(of: $0).count(where: nodes.contains))
        }
    }

    private func awaitingOwners(of partition: PartitionID) -> [NodeID] {
        guard let view else { return [] }
        let owners: [NodeID] = view.owners(of: partition).filter { $0 != view.own }
        return owners.allSatisfy(view.isReachable) ? owners : owners.filter { !view.isReachable($0) }
    }

    /// Handles an event in O(pushes), or O(partitions × replicas) for a new view.
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let view):
            change(to: view, at: now, into: &effects)
        case .returned(let node):
            guard let view else { break }
            queue.endBackoffs(at: now) { view.isOwner(node, of: $0) }
            for partition in pending where view.isOwner(node, of: partition) { addToBacklog(partition, at: now) }
        case .viewAdopted(let epoch):
            adopted = epoch
            resumeHandovers(at: now)
        case .inventory(let inventory):
            for partition in inventory.partitions {
                addStray(partition, at: now)
                addToBacklog(partition, at: now)
                backlogStarts[partition]?.predatesStart = true
            }
        case .storedWithoutOwning(let partition):
            handleUnownedEntry(partition, at: now)
            if lacksOwner(of: partition) { addToBacklog(partition, at: now) }
        case .answered, .failed, .stored:
            handleResult(event, at: now, into: &effects)
        case .paused(let isPaused):
            self.isPaused = isPaused
        case .hintAdded, .partitionDirtied, .damaged, .directed, .generationSeen:
            return
        }
        proceed(at: now, into: &effects)
    }

    /// Handles timeouts of requests, and starts work that has become due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        for index in pushes.indices {
            pushes[index].push.expire(at: now)
        }
        if let deadline = handedOver.deadline, deadline <= now {
            handedOver.emitIfDue(timeout: configuration.requestTimeout, at: now, into: &effects)
        }
        proceed(at: now, into: &effects)
    }

    /// The next timeout, or the time at which more work can start; O(pushes).
    package var nextDeadline: Instant? {
        var earliest = handedOver.deadline
        func consider(_ instant: Instant?) {
            guard let instant else { return }
            earliest = earliest.map { min($0, instant) } ?? instant
        }
        // Iterates over the indices because copying a push is expensive.
        for index in pushes.indices {
            consider(pushes[index].push.nextDeadline)
            if pushes[index].push.phase == .ready, mayRead {
                consider(throttle.readyAt)
            }
        }
        if view != nil, !isPaused, pushes.count < configuration.concurrency {
            consider(queue.nextDeadline)
        }
        return earliest
    }

    /// Whether a push may read the store. None does while another lists entries, because the listing may cause a pause.
    /// So paced work comes as one listing at a time, which takes fewer messages than several shorter ones.
    var mayRead: Bool {
        !isPaused && !pushes.indices.contains { if case .scanning = pushes[$0].push.phase { true } else { false } }
    }
}
