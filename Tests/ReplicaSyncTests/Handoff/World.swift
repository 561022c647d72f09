import Causality
import ReplicaSync
import Ring
import StateMachines
import VirtualTime

/// The own fields of a member in these tests.
struct Record: Equatable {
    var version: UInt64 = 1
    var isPlaced = true
    var isRemoved = false
    var holdings: Set<UInt32> = []
}

/// A node: its state machines, and what would be on its disk.
struct SimulatedNode {
    let id: NodeID
    var records: [NodeID: Record] = [:]
    var objects: [UInt64: Object] = [:]
    var hints: [NodeID: [UInt64: UInt64]] = [:]
    var ledger = HintLedger(capacity: HintCapacity(count: 3, bytes: 1 << 20))
    var inbound: InboundTransfer
    var outbound: OutboundTransfer
    var delivery: HintDelivery
    /// Counts the starts of the node. Results for an earlier start are dropped.
    var start = 1

    init(id: NodeID, seed: UInt64) {
        self.id = id
        let pace = TransferConfiguration(
            concurrency: 2, scanLimit: 3, batchBytes: 100, requestTimeout: .milliseconds(80))
        inbound = InboundTransfer(
            partitionCount: World.partitionCount,
            configuration: InboundTransferConfiguration(
                streams: 2, batchBytes: 100, requestTimeout: .milliseconds(80), claimInterval: .milliseconds(50),
                claimTimeout: .milliseconds(400)), seed: seed)
        outbound = OutboundTransfer(partitionCount: World.partitionCount, configuration: pace, seed: seed + 1)
        delivery = HintDelivery(configuration: pace, seed: seed + 2)
    }
}

/// Several nodes with the production state machines of this module, with dictionaries as disks, and a network that
/// loses messages.
///
/// Placement and membership are as simple as possible, to test only the state machines. Keys are their own tokens.
struct World {
    static let partitionCount = 8
    static let replicas = 3

    enum Occurrence {
        case event(NodeID, start: Int, Kind, TransferEvent)
        case request(HandoffRequest, from: NodeID, to: NodeID, start: Int, Kind, TransferTicket)
        case gossip(NodeID, NodeID)
    }

    enum Kind: CaseIterable { case inbound, outbound, hints }

    var generator: SeededGenerator
    var now = Instant.zero
    var nodes: [NodeID: SimulatedNode] = [:]
    var order: [NodeID] = []
    var down: Set<NodeID> = []
    var lossPercent: UInt64 = 0
    var schedule = Schedule<Instant, Occurrence>()
    var nextDot: UInt64 = 0
    var nextSequence: UInt64 = 0
    var acknowledged: [(key: UInt64, dot: Dot, by: Set<NodeID>)] = []
    var violations: [String] = []
    /// The number of entries that holders have sent to new owners.
    var pulledEntryCount = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }
}
