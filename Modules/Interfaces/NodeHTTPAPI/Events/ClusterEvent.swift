import Causality
import Gossip
import NodeControl
import ReplicaSync
import Ring
import StateMachines

/// Something that a node has seen happen in its cluster: an event of `GET /v1/events`.
struct ClusterEvent: Equatable, Encodable {
    /// The name of the event in the stream.
    enum Topic: String, Encodable {
        case membership, reachability, transfer, repair
    }

    enum Level: String, Encodable {
        case info, warning
    }

    /// The kind of the event for a new epoch of the ring.
    static let ringChanged = "ring-changed"

    var topic: Topic
    /// What has happened, for programs to compare.
    var kind: String
    /// What has happened, in a sentence.
    var message: String
    var level: Level
    /// The name of the other member that the event is about.
    var member: String?
    /// When it happened, in RFC 3339.
    var time: String?

    private init(_ topic: Topic, _ kind: String, _ message: String, _ level: Level = .info, member: String? = nil) {
        self.topic = topic
        self.kind = kind
        self.message = message
        self.level = level
        self.member = member
    }

    /// Creates the event for an observation, or returns `nil` if that is only for the log.
    init?(_ observation: ControlObservation) {
        switch observation {
        case .gossip(let observation, let name):
            guard let name else { return nil }
            self.init(observation, about: name)
        case .repair(let observation, let name):
            self.init(observation, about: name)
        case .ringChanged(let epoch, let members):
            self.init(
                .membership, Self.ringChanged,
                "the ring has \(Wording.count(members, "member")) in epoch \(epoch.measure)")
        case .waiting: self.init(.membership, "waiting", "this node waits until an operator admits it")
        case .admitted: self.init(.membership, "admitted", "this node was admitted")
        case .up: self.init(.membership, "up", "this node has all partitions that it owns")
        case .leaving: self.init(.membership, "leaving", "this node is leaving, and hands over its data")
        case .stays: self.init(.membership, "stays", "this node stays in the cluster")
        case .left: self.init(.membership, "left", "this node has left the cluster")
        case .removed: self.init(.membership, "removed", "this node was removed from the cluster", .warning)
        case .evicted(let member):
            let message = "\(member.name) has been down for too long, and is removed"
            self.init(.membership, "evicted", message, .warning, member: member.name)
        case .notEvicted(let obstacle): self.init(.membership, "not-evicted", "\(obstacle)", .warning)
        case .conflict(_, let explanation): self.init(.membership, "held-back", explanation, .warning)
        case .awaitsHolders(let names):
            let message = "this node waits for partitions of \(names.joined(separator: ", "))"
            self.init(.transfer, "awaits-holders", message, .warning)
        case .acquired(let count):
            self.init(.transfer, "acquired", "this node has received \(Wording.count(count, "partition"))")
        case .relinquished(let partitions):
            let count = Wording.count(partitions.count, "partition")
            self.init(.transfer, "relinquished", "this node has handed off \(count)")
        case .restored(let count):
            self.init(.repair, "restored", "this node has restored \(Wording.count(count, "damaged partition"))")
        case .foreignExchange, .rolledBack, .clockChanged, .nameShared, .notPersisted:
            return nil
        }
    }

    private init?(_ observation: GossipObservation, about name: String) {
        switch observation {
        // It may still wait to be admitted, or have been a member long before this node started.
        case .joined: self.init(.membership, "joined", "\(name) was discovered")
        case .left: self.init(.membership, "left", "\(name) has left")
        case .alive: self.init(.reachability, "reachable", "\(name) is reachable again")
        case .suspected: self.init(.reachability, "suspected", "\(name) has not answered a probe")
        case .unreachable: self.init(.reachability, "unreachable", "\(name) is unreachable", .warning)
        case .datagramsBlocked: self.init(.reachability, "udp-blocked", "UDP to \(name) is blocked", .warning)
        case .datagramsPass: self.init(.reachability, "udp-passes", "UDP to \(name) passes again")
        default: return nil
        }
        member = name
    }

    private init?(_ observation: RepairObservation, about name: String?) {
        let peer = name ?? "another owner"
        switch observation {
        case .compared(_, let repaired, 0):
            self.init(.repair, "repaired", "a comparison with \(peer) has repaired \(Wording.count(repaired, "key"))")
        case .compared(_, _, let remaining):
            let message = "a comparison with \(peer) has left \(Wording.count(remaining, "divergent key"))"
            self.init(.repair, "divergent", message, .warning)
        case .notCompared: self.init(.repair, "not-compared", "comparisons with \(peer) fail repeatedly", .warning)
        case .paused(true): self.init(.repair, "paused", "repairs are paused")
        case .paused(false): self.init(.repair, "resumed", "repairs are resumed")
        case .scrubbed(let count):
            self.init(.repair, "scrubbed", "the scrub has read \(Wording.count(count, "record"))")
        case .reaping(.reaped(let count)):
            self.init(.repair, "reaped", "this node has reaped \(Wording.count(count, "tombstone"))")
        case .reaping(.revalidating):
            self.init(.repair, "revalidating", "this node's store is out of service until it is checked", .warning)
        case .reaping(.revalidated):
            self.init(.repair, "revalidated", "this node's store was checked, and serves again")
        case .wrongDigest: return nil
        }
        member = name
    }
}
