import Ring
import StateMachines

/// Sends nodes the writes that they missed, once they can be reached again, and then deletes the hints.
///
/// ```
///  each recipient with hints or dirty partitions:
///
///   idle ──free slot, reachable──► scanning ──► loading ──► sending ──► dropping ──┐
///    ▲ ▲                              ▲            ▲                               │
///    │ │                              │            └── more hints of this listing ─┤
///    │ │                              └──────────────── another listing ───────────┤
///    │ └── backoff ── failure, timeout, busy or differentView in any state         │
///    └── no dirty partition left ◄── pushing each dirty partition ◄── no hint left ┘
/// ```
/// A hint names a key and its *recipient*: the owner or holder that missed a write. The recipient gets this node's
/// current copy of the key, which includes that write. The hint is deleted, unless it has been replaced, when the
/// recipient has confirmed that the merged copy is on disk, or if it has left the ring or neither owns nor holds the
/// key. While it only holds the key, the hint waits. This node's own copy always stays: if the node is an owner, repair
/// takes care of it, otherwise ``OutboundTransfer``.
///
/// The hints for a recipient are read in passes over the store. A pass consists of listings of about a thousand hints
/// (``TransferConfiguration/scanLimit``), and the copies for a listing are sent in one or more batches. There is one
/// batch in flight per recipient, and only a few recipients are served at a time.
///
/// Of the members of other sites, one is served at a time, and gets only the copies that it lacks. It passes these on
/// within its site meanwhile, so that the next one needs few.
package struct HintDelivery: TransferMachine, Sendable {
    let configuration: TransferConfiguration
    var generator: SeededGenerator
    var tickets = TicketSource()
    var view: TransferView?
    var isPaused = false
    /// The nodes with pending hints or dirty partitions, sorted by ID.
    var recipients: [HintRecipient] = []
    var throttle: Throttle

    /// Creates a state machine, which does nothing before the first view.
    package init(configuration: TransferConfiguration = TransferConfiguration(concurrency: 2), seed: UInt64) {
        self.configuration = configuration
        generator = SeededGenerator(seed: seed)
        throttle = Throttle(bytesPerSecond: configuration.bytesPerSecond)
    }

    /// The nodes with pending hints or dirty partitions, as far as this state machine knows.
    package var pending: [NodeID] { recipients.map(\.id) }

    /// The nodes that still lack writes from a time when they were away, or did not take their hints.
    package var behind: [NodeID] { recipients.filter(\.isBehind).map(\.id) }

    /// Returns what waits for some nodes. A dirty partition counts with all of its `records`.
    ///
    /// - Parameter storedHints: The number of hints in the store, for all nodes.
    package func waiting(for nodes: [NodeID], storedHints: Int, records: (PartitionID) -> Int) -> [WaitingWrites] {
        let chosen: [HintRecipient] = recipients.filter { nodes.contains($0.id) }
        let hints: WaitingWrites? = chosen.compactMap(\.hints).total.map { $0.with(count: min($0.count, storedHints)) }
        return chosen.compactMap { $0.dirt?.with(count: $0.dirtyPartitions.reduce(0) { $0 + records($1.partition) }) }
            + [hints].compactMap(\.self)
    }

    /// The nodes that are being served.
    package var delivering: [NodeID] { recipients.filter(\.isActive).map(\.id) }

    /// Returns whether an effect belongs to the comparison of a dirty partition, rather than to hints for single keys.
    package func isPushing(_ ticket: TransferTicket) -> Bool {
        recipients.contains { if case .pushing(let push, _) = $0.phase { push.owns(ticket) } else { false } }
    }

    /// Handles an event in O(recipients).
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let view):
            change(to: view, at: now, into: &effects)
        case .returned(let node):
            if let index = recipients.firstIndex(where: { $0.id == node }) {
                recipients[index].resetBackoff(at: now)
                recipients[index].backlog = .waiting
            }
        case .inventory(let inventory):
            let found = WaitingWrites(count: WaitingWrites.uncounted, since: now, predatesStart: true)
            for recipient in inventory.hintRecipients {
                recipients[index(of: recipient)].addHints(found)
                recipients[index(of: recipient)].backlog = .waiting
            }
            for dirtyPartition in inventory.dirtyPartitions {
                add(dirtyPartition, as: found.with(count: 0))
            }
        case .hintAdded(let recipient):
            recipients[index(of: recipient)].addHints(WaitingWrites(count: 1, since: now))
            if view?.isReachable(recipient) != true { recipients[index(of: recipient)].backlog = .waiting }
        case .partitionDirtied(let dirtyPartition):
            add(dirtyPartition, as: WaitingWrites(count: 0, since: now))
        case .answered, .failed, .stored:
            handleResult(event, at: now, into: &effects)
        case .paused(let isPaused):
            self.isPaused = isPaused
        case .viewAdopted, .storedWithoutOwning, .damaged, .directed, .generationSeen:
            return
        }
        proceed(at: now, into: &effects)
    }

    /// Handles timeouts of requests, and starts work that has become due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        for index in recipients.indices {
            switch recipients[index].phase {
            case .sending(_, let deadline, _) where deadline <= now:
                fail(index, at: now)
            case .pushing(var push, let dirtyPartition):
                push.expire(at: now)
                recipients[index].phase = .pushing(push, dirtyPartition)
            default:
                break
            }
        }
        proceed(at: now, into: &effects)
    }

    /// The next timeout, or the time at which more work can start; O(recipients).
    package var nextDeadline: Instant? {
        var earliest: Instant?
        func consider(_ instant: Instant?) {
            guard let instant else { return }
            earliest = earliest.map { min($0, instant) } ?? instant
        }
        // Iterates over the indices because copying a recipient is expensive.
        for index in recipients.indices {
            switch recipients[index].phase {
            case .sending(_, let deadline, _):
                consider(deadline)
            case .pushing(let push, _):
                consider(push.nextDeadline)
                if push.phase == .ready, !isPaused {
                    consider(throttle.readyAt)
                }
            case .idle:
                if recipients[index].isActive || hasSlot(for: recipients[index].id), canProceed(recipients[index]) {
                    consider(max(recipients[index].readyAt, throttle.readyAt))
                }
            case .scanning, .loading, .dropping:
                break
            }
        }
        return earliest
    }
}
