import Causality
import Coordinator
import Hashing
import Histories
import NodeCore
import ReplicaHandoff
import Ring
import StateMachines
import WireFormat

extension World {
    private static let incidentLimit = 4096

    /// Records a fault or its end.
    func report(_ what: String) {
        if incidents.count < Self.incidentLimit {
            incidents.append((now, what))
        }
        tracer?("\(instant) \(what)")
    }

    /// Adds an event of a node to the trace and its hash.
    func note(_ event: NodeEvent, _ host: SimulatedHost) {
        switch event {
        case .datagram(let bytes, _): note(3, host, bytes)
        case .asked(let frame, _, _): note(4, host, frame.payload)
        case .answered(let frame, _, _): note(5, host, frame.payload)
        case .pushPullAnswered(let frame): note(6, host, frame.payload)
        case .notSent(let frame, _, _): note(7, host, frame.payload)
        case .reached(let node, let lane): note(8 &+ UInt64(lane ?? 0) << 4 &+ node.low << 8, host)
        case .lost(let node, let lane): note(9 &+ UInt64(lane ?? 0) << 4 &+ node.low << 8, host)
        case .contacted(let node): note(13 &+ node.low << 8, host)
        case .repair: note(15, host)
        case .start: note(10, host)
        case .finish: note(12, host)
        case .request(let request, _): note(11, host, request.key)
        case .list(let request, _): note(16 &+ request.cursor << 8, host, request.prefix)
        case .commit(let order, _): note(14 &+ order.token.changes[0].member.low << 8, host)
        }
        lateCopies?.note(event, at: host)
        tracer?("\(instant) host \(host.index) < \(event)")
    }

    /// Records what the checkers of hints, evictions and moved partitions need.
    func recordForCheckers(_ observation: NodeObservation, of host: SimulatedHost) {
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
            report("host \(host.index) evicts \(member.name)")
            let limit = options.evictAfter ?? .nanoseconds(Int64.max)
            violation = violation ?? evictions.check(evictionOf: member, by: host, after: limit, at: now)
        case .control(.repair(.wrongDigest(let partition), _)):
            violation = violation ?? RepairChecker.wrongDigest(of: partition, at: host)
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

    /// Adds an event to the hash of the trace. The kinds are arbitrary numbers, so that different events have different
    /// hashes.
    func note(_ kind: UInt64, _ host: SimulatedHost) {
        trace.mix(UInt64(bitPattern: now) ^ UInt64(host.index) << 56)
        trace.mix(kind)
    }

    private func note(_ kind: UInt64, _ host: SimulatedHost, _ bytes: ByteBuffer) {
        note(kind, host)
        trace.mix(bytes)
    }
}
