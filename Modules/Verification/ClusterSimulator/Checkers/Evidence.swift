import Causality
import Coordinator
import Hashing
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// What the nodes of a world have done, as far as checkers need it.
final class Evidence {
    var lateWrites = LateWriteChecker()
    var changes = ChangeChecker()
    var evictions = EvictionChecker()
    private var times: TimeChecker = TimeChecker()
    /// The first rule that an effect of a node has broken.
    private(set) var violation: Violation?
    /// When a node that could not know the right time last handled an event.
    private(set) var lastUncomparedClock: Int64 = -1
    /// The clocks of nodes when they answered reads of values that expire, by operation. Each is removed when its
    /// client gets the response.
    var clockReadings: [Int: ExpiryChecker.ClockReading] = [:]
    /// The events that affect hints since the last check.
    var hintEvents: [HintEvent] = []
    /// The steps of handovers during the current event.
    var handoverEvents: [HandoverChecker.Event] = []
    /// The copies that stores have given up during the current event.
    var removals: [(host: SimulatedHost, key: ByteBuffer, object: Object, reason: ObjectStore.Removal)] = []
    /// Whether a node has adopted another ring since the last check.
    var hasRingChanged = false
    /// The members whose departures an operator has cancelled.
    var mayStay: Set<NodeID> = []

    /// Keeps a violation, if it is the first.
    func note(_ found: Violation?) {
        violation = violation ?? found
    }

    /// Records the state of a node that has handled an event.
    func record(stepOf node: SingleThreadedNode, at now: Int64) {
        lateWrites.record(node.coordinatedWrites, at: now)
        if !node.knowsRightTime {
            lastUncomparedClock = now
        }
        note(times.check(node, at: now))
    }

    /// Records the clock of a node that answers a read of a value that expires.
    func recordClock(of response: KeyResponse, to operation: Int, by host: SimulatedHost, at now: Int64) {
        guard case .found(let object) = response, object.siblings.contains(where: { $0.expiry != 0 }),
            let node = host.node
        else { return }
        clockReadings[operation] = ExpiryChecker.ClockReading(
            actual: World.firstWall + now / 1_000_000, estimated: node.time, isCompared: node.knowsRightTime)
    }

    /// Records what the checkers of hints, evictions and moved partitions need.
    func record(
        _ observation: NodeObservation, of host: SimulatedHost, evictingAfter evictAfter: Duration?, at now: Int64
    ) {
        switch observation {
        case .shard(.hinted(let recipient, let key, let dot)):
            // A write may outlast the ring with which it began. A node that has lost the key meanwhile needs no hint.
            guard let ring = host.node?.view.ring,
                HintChecker.isOwner(recipient, of: ring.tokenSpace.token(of: key), by: ring)
            else {
                return
            }
            hintEvents.append(
                .hinted(
                    host: host.index, life: host.life, owner: recipient, key: key,
                    token: ring.tokenSpace.token(of: key), dot: dot))
        case .control(.evicted(let member)):
            let limit = evictAfter ?? .nanoseconds(Int64.max)
            note(evictions.check(evictionOf: member, by: host, after: limit, at: now))
        case .control(.repair(.wrongDigest(let partition), _)):
            note(RepairChecker.wrongDigest(of: partition, at: host))
        case .control(.ringChanged):
            if let ring = host.node?.view.ring {
                hintEvents.append(.ring(ring))
                handoverEvents.append(.ring(host))
                hasRingChanged = true
            }
        case .control(.relinquished(let partitions)):
            handoverEvents.append(.relinquished(host, partitions))
        default:
            break
        }
    }
}

extension SingleThreadedNode {
    /// Whether the node has compared enough clocks to outvote a wrong one. Of an even number, either half may be
    /// wrong. ``TimeChecker`` judges a node that says so.
    fileprivate var knowsRightTime: Bool {
        hasComparedClocks && view.ring.members.count > 2 && commonTime.agreement == .vouched
    }
}
