import Causality
import ReplicaSync
import Ring
import StateMachines

func node(_ index: UInt64) -> NodeID { NodeID(high: 0, low: index) }

func partitions(_ indices: UInt32...) -> PartitionSet {
    var set = PartitionSet.none(of: 4)
    for index in indices {
        set.insert(PartitionID(index: index))
    }
    return set
}

/// Creates the view of node 1 in a ring of four partitions. Only the first one has owners and holders.
func view(
    owners: [UInt64], holders: [UInt64], unreachable: Set<UInt64> = [], members: ClosedRange<UInt64> = 1...6,
    measure: UInt64 = 1
) -> TransferView {
    TransferView(
        own: node(1), epoch: RingEpoch(measure: measure, digest: 0), partitionCount: 4, members: members.map(node),
        isReachable: { !unreachable.contains($0.low) }
    ) { $0.index == 0 ? (owners.map(node), holders.map(node)) : ([], []) }
}

func entry(_ token: UInt64) -> TransferEntry {
    var object = Object()
    object.write(
        .value(ByteBuffer(integer: token), contentType: ""), timestamp: HybridTimestamp(rawValue: token),
        seeing: .everythingHere, as: ActorID(node: node(9), epoch: token))
    return TransferEntry(key: ByteBuffer(integer: token), object: object)
}

func batch(
    _ tokens: [UInt64], next: UInt64?, refused: PartitionSet = partitions(), damaged: PartitionSet = partitions()
) -> HandoffResponse {
    .pulled(
        PulledBatch(entries: tokens.map(entry), next: next, refused: refused, damaged: damaged, bytesLeft: 0))
}

/// A state machine with its clock and its last effects. A class, so that an `#expect` can send it an event.
final class Bench<Subject: StateMachine> {
    var machine: Subject
    var now = Instant.zero

    init(machine: Subject) {
        self.machine = machine
    }

    func tell(_ event: Subject.Event) -> [Subject.Effect] {
        var effects = Effects<Subject.Effect>()
        machine.receive(event, at: now, into: &effects)
        return effects.takeAll()
    }

    /// Advances the clock to the next deadline of the state machine.
    func wait() -> [Subject.Effect] {
        var effects = Effects<Subject.Effect>()
        now = max(now, machine.nextDeadline ?? now)
        machine.expire(at: now, into: &effects)
        return effects.takeAll()
    }
}

func ticket(_ number: UInt64) -> TransferTicket { TransferTicket(rawValue: number) }
