import Causality
import Ring
import StateMachines

/// A state machine for background work, such as ``InboundTransfer``, ``OutboundTransfer`` and ``HintDelivery``. They
/// have the same events and effects, so that one driver can run all of them. Each ignores the events that do not
/// concern it.
package protocol TransferMachine: StateMachine where Event == TransferEvent, Effect == TransferEffect {}

/// What a ``TransferMachine`` is told.
package enum TransferEvent: Sendable {
    /// The ring, or the set of reachable members, has changed.
    case viewChanged(TransferView)
    /// All shards use the view of this epoch: from now on, writes that this node acknowledges go to its owners.
    case viewAdopted(RingEpoch)
    /// A member has returned, or a connection to it was opened. Earlier failures say nothing about its present state.
    case returned(NodeID)
    /// The contents of the store, when the node starts.
    case inventory(StoreInventory)
    /// An object was stored in a partition that this node does not own.
    case storedWithoutOwning(PartitionID)
    /// A hint for this recipient was stored.
    case hintAdded(NodeID)
    /// A partition was marked as dirty, because a hint could not be stored.
    case partitionDirtied(DirtyPartition)
    /// This node's copies of these partitions have lost records.
    case damaged(PartitionSet)
    /// Another node has answered a request; `byteCount` is the ``PulledBatch/storedByteCount`` of a batch.
    case answered(TransferTicket, HandoffResponse, byteCount: Int)
    /// A request could not be sent, or its answer was lost.
    case failed(TransferTicket)
    /// The store has carried out a task.
    case stored(TransferTicket, StorageAnswer)
    /// Whether to read no further batches of partitions, because requests of clients come first.
    /// Hints for single keys are still delivered.
    case paused(Bool)
    /// An operator has given a command, at this node or at another.
    case directed(RepairCommand)
    /// A member that knows of this node's present start has reported this generation, or has asked to advance to it.
    case generationSeen(ReapGeneration)
}

extension TransferEvent {
    /// The ticket of the effect whose result this is.
    var ticket: TransferTicket? {
        switch self {
        case .answered(let ticket, _, _), .failed(let ticket), .stored(let ticket, _): ticket
        case .viewChanged, .viewAdopted, .returned, .inventory, .storedWithoutOwning, .hintAdded, .partitionDirtied,
            .damaged, .paused, .directed, .generationSeen:
            nil
        }
    }
}

/// What a ``TransferMachine`` wants done.
package enum TransferEffect: Equatable, Sendable {
    /// Send a request to another node, and report ``TransferEvent/answered(_:_:byteCount:)`` or
    /// ``TransferEvent/failed(_:)``.
    case send(HandoffRequest, to: NodeID, TransferTicket)
    /// Have the store carry out a task, after all earlier ones, and report ``TransferEvent/stored(_:_:)``.
    case store(StorageTask, TransferTicket)
    /// Publish in this node's membership record that it holds these partitions too. Repeating this does no harm.
    case claim(PartitionSet)
    /// Publish in this node's membership record that it no longer holds these partitions. Repeating this does no harm.
    case relinquish(PartitionSet)
    /// Damaged copies of these partitions have everything again that the other holders have.
    case restored(PartitionSet)
    /// Compare memberships with a node that has another ring.
    case exchangeNeeded(with: NodeID)
    /// Log or count an observation.
    case observe(RepairObservation)
}

/// The pace of a machine that sends data.
package struct TransferConfiguration: Sendable {
    /// The number of partitions, or recipients of hints, that are processed at the same time.
    package var concurrency: Int
    /// The number of keys to list and to offer at a time; at most ``HandoffLimits/offerEntries``.
    package var scanLimit: Int
    /// The approximate size of a batch of entries, in bytes.
    package var batchBytes: Int
    /// The time after which a request counts as failed.
    package var requestTimeout: Duration
    /// The delays after failures.
    package var backoff: BackoffConfiguration
    /// The number of bytes to send per second; `nil` for no limit.
    package var bytesPerSecond: UInt64?

    /// Creates a configuration. Values outside their limits are replaced by the nearest limit.
    package init(
        concurrency: Int = 4, scanLimit: Int = 1024, batchBytes: Int = HandoffLimits.batchBytes,
        requestTimeout: Duration = .seconds(10), backoff: BackoffConfiguration = BackoffConfiguration(),
        bytesPerSecond: UInt64? = nil
    ) {
        self.concurrency = max(1, concurrency)
        self.scanLimit = min(max(1, scanLimit), HandoffLimits.offerEntries)
        self.batchBytes = max(1, batchBytes)
        self.requestTimeout = requestTimeout
        self.backoff = backoff
        self.bytesPerSecond = bytesPerSecond
    }

    /// Returns the time after which the delivery of these entries counts as failed.
    func timeout(delivering entries: [TransferEntry]) -> Duration {
        HandoffLimits.timeout(delivering: entries, usual: requestTimeout)
    }
}
