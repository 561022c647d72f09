import Gossip
import Ring
import StateMachines

/// Finds removed members that go on as a cluster of their own.
///
/// A removed node that still runs normally asks the members for their membership, and so learns of its removal. If two
/// sides of a network partition have removed each other, neither asks. They must not merge either: all members would
/// be removed. So this node only pings the removed members in turn, and compares the digests in their replies.
///
/// ```
///   silent ──another digest──► differing ──the same one, after `patience`──► estranged
///      ▲                           │                                            │
///      └───────────────────────────┴──── our digest, or no reply any more ──────┘
/// ```
struct SplitWatch {
    /// The time between two pings.
    static let interval = Duration.seconds(2)
    /// How long a removed node may keep a membership that differs from ours.
    static let patience = Duration.seconds(10)
    /// The number of pings in a row that a node may miss before it counts as stopped.
    static let missLimit = 5

    private struct Suspect {
        let id: NodeID
        var digest: UInt64
        var since: Instant
        var misses = 0
        var isEstranged = false
    }

    private var removed: [(id: NodeID, address: GossipAddress)] = []
    private var suspects: [Suspect] = []
    private var turn = 0
    /// The sequence number of the latest pings. It differs each time, so that a replayed reply does not count.
    private(set) var sequence: UInt64 = 0
    /// The time of the next pings; `nil` if no member was removed.
    private(set) var nextDeadline: Instant?

    /// The removed members that run, and do not follow this node's membership.
    var estranged: [NodeID] { suspects.filter(\.isEstranged).map(\.id) }

    /// Notes the members that were removed. A node that is not in the ring itself watches none.
    mutating func update(from membership: Membership, own: NodeID, at now: Instant) {
        let isMember = membership[own]?.effectiveState.isInRing ?? false
        removed = membership.records.filter { isMember && $0.effectiveState == .removed }.compactMap { record in
            GossipAddress(host: record.host, port: record.port).map { (record.id, $0) }
        }
        suspects = suspects.filter { suspect in removed.contains { $0.id == suspect.id } }
        nextDeadline = removed.isEmpty ? nil : nextDeadline ?? now.advanced(by: Self.interval)
    }

    /// Returns the nodes to ping now: all that differ, and the next of the others.
    mutating func expire(at now: Instant) -> [(id: NodeID, address: GossipAddress)] {
        guard let deadline = nextDeadline, deadline <= now else { return [] }
        nextDeadline = now.advanced(by: Self.interval)
        sequence = UInt64(bitPattern: now.nanoseconds)
        suspects.removeAll { $0.misses >= Self.missLimit }
        for index in suspects.indices { suspects[index].misses += 1 }
        turn = (turn + 1) % removed.count
        return removed.filter { node in node.id == removed[turn].id || suspects.contains { $0.id == node.id } }
    }

    /// Notes the digest of a node's membership, in its reply to a ping. `own` is that of this node's.
    mutating func heard(_ digest: UInt64, from node: NodeID, sequence: UInt64, own: UInt64, at now: Instant) {
        guard sequence == self.sequence, removed.contains(where: { $0.id == node }) else { return }
        guard digest != own else { return suspects.removeAll { $0.id == node } }
        guard let index = suspects.firstIndex(where: { $0.id == node }) else {
            return suspects.append(Suspect(id: node, digest: digest, since: now))
        }
        suspects[index].misses = 0
        if suspects[index].digest != digest {
            // It may be following a membership that keeps changing.
            (suspects[index].digest, suspects[index].since) = (digest, now)
        } else if suspects[index].since.advanced(by: Self.patience) <= now {
            suspects[index].isEstranged = true
        }
    }
}
