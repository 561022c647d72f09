import Causality
import Hashing
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Checks that a former owner relinquishes a partition only after the owners have its writes.
///
/// The quorums of writes hide most violations of this from clients, so it is checked directly. A node need not hand
/// over what it stores after every owner has become a holder, so its writes are noted at that moment.
struct HandoverChecker {
    /// A step of a node during the current event.
    enum Event {
        /// It has started, or has adopted another ring.
        case ring(SimulatedHost)
        /// It stops holding these partitions.
        case relinquished(SimulatedHost, PartitionSet)
    }

    /// What a node has to hand over of one key.
    private struct Handover {
        let node: NodeID
        /// The index of the key in the history.
        let key: Int
        /// The owners in the node's ring.
        let owners: Set<NodeID>
        /// Those that have been owners in their own rings since. The others may have dropped their copies.
        var recipients: Set<NodeID>
        /// The context of the node's copy; empty if it was unknown. A later one might have writes that need not be
        /// handed over.
        let context: CausalContext
    }

    private var handovers: [Handover] = []

    /// Notes an event, and checks the owners' copies if it ends a handover.
    mutating func check(_ event: Event, keys: [KeyHistory], in world: World) -> Violation? {
        switch event {
        case .ring(let host):
            if !host.isClone, let ring = host.node?.view.ring { adopt(ring, at: host, keys: keys, in: world) }
        case .relinquished(let host, let partitions):
            guard !host.isClone, let ring = host.node?.view.ring else { return nil }
            for handover in handovers
            where handover.node == host.id && partitions.contains(ring.partition(of: keys[handover.key].token)) {
                if let violation = check(handover, of: keys[handover.key], from: host, in: world) { return violation }
            }
        }
        return nil
    }

    private mutating func adopt(_ ring: HashRing, at host: SimulatedHost, keys: [KeyHistory], in world: World) {
        for index in handovers.indices
        where !HintChecker.isOwner(host.id, of: keys[handovers[index].key].token, by: ring) {
            handovers[index].recipients.remove(host.id)
        }
        let earlier = handovers.filter { $0.node == host.id }
        handovers.removeAll { $0.node == host.id }
        for (index, key) in keys.enumerated() {
            guard let owners = Self.owners(takingOver: key.token, from: host.id, in: ring) else { continue }
            if let same = earlier.first(where: { $0.key == index && $0.owners == owners }) {
                handovers.append(same)
                continue
            }
            let recipients = world.hosts.filter { other in
                owners.contains(other.id) && !other.isClone
                    && other.node.map { HintChecker.isOwner(other.id, of: key.token, by: $0.view.ring) } ?? true
            }
            handovers.append(
                Handover(
                    node: host.id, key: index, owners: owners, recipients: Set(recipients.map(\.id)),
                    context: Self.context(of: key, at: host) ?? CausalContext()))
        }
    }

    private func check(
        _ handover: Handover, of key: KeyHistory, from former: SimulatedHost, in world: World
    ) -> Violation? {
        guard !handover.context.isEmpty else { return nil }
        for owner in world.hosts where handover.recipients.contains(owner.id) && !owner.isClone {
            guard let context = Self.context(of: key, at: owner).map(key.knowledge) else { continue }
            world.marks.count(.handoverChecked)
            for (number, write) in key.writes.enumerated() where write.outcome == .done {
                guard let dot = write.dot, handover.context.contains(dot), !context.contains(dot) else { continue }
                return Violation(
                    .handoversAreComplete,
                    "host \(former.index) gives up a partition, but host \(owner.index), an owner, lacks its write "
                        + "\(number) (\(dot))", key: key.name, writes: [number])
            }
        }
        return nil
    }

    /// Returns the owners of a token if all of them are holders, and `node` is a holder but not an owner.
    private static func owners(takingOver token: Token, from node: NodeID, in ring: HashRing) -> Set<NodeID>? {
        let partition = ring.partition(of: token)
        let replicas = ring.replicas(of: partition)
        guard let member = ring.index(of: node), replicas.isHolder(member), !replicas.isOwner(member),
            (0..<replicas.ownerCount).allSatisfy(replicas.holds(at:))
        else { return nil }
        return Set(ring.ownerIDs(of: partition))
    }

    /// Returns the context of a host's copy, or `nil` if it is unknown.
    private static func context(of key: KeyHistory, at host: SimulatedHost) -> CausalContext? {
        guard let node = host.node, !host.isDamaged, host.failure == nil else { return nil }
        return host.diskFaults.suspended {
            try? node.reader.context(token: key.token.value, key: key.key) ?? CausalContext()
        }
    }
}
