import Ring
import StateMachines

/// Decides when a node that has started may coordinate writes: once it knows whether its disk was rolled back.
///
/// ```
///   start ──► waiting ──a majority of the peers has answered──► adopting ──on disk, and all shards use it──► done
///                │                                                 ▲
///                ├──neither peers nor seeds are known ─────────────┤
///                └──time is up: writes get dots of a new actor ────┘
/// ```
/// The disk may be an old image: a restored backup, or a virtual machine that was reset. Then peers have a newer
/// version of this node's record, which the ``RollbackDetector`` finds. While the node waits, it neither claims nor
/// relinquishes partitions: that would increase the version of its record, and hide the difference.
struct StartupGuard {
    private enum Phase {
        case notStarted
        case waiting(until: Instant)
        case adopting
        case done
    }

    private var phase = Phase.notStarted
    /// The peers that have answered.
    private var answered: Set<NodeID> = []
    /// Whether an established peer has answered with a record of this node, and whether writes wait for that.
    private var isKnown = false
    private var mustBeKnown = false

    /// Whether the node has caught up with the other holders since its start, or has waited long enough. Before, it
    /// does not vote, and the stop of another member would stop atomic operations.
    private(set) var hasCaughtUp: Bool = false

    mutating func caughtUp() {
        if case .done = phase { hasCaughtUp = true }
    }

    /// Whether writes wait until a peer shows that it knows this node.
    var awaitsRecognition: Bool { mustBeKnown && !isKnown }

    /// Makes writes wait until an established peer knows this node. Members that do not know a new node reap without
    /// it, and other new nodes may not know the cluster's generation. So its writes could end up in its quarantine.
    mutating func requireRecognition() {
        mustBeKnown = true
    }

    /// Notes that an established peer has answered with a record of this node, or that this node is one itself.
    mutating func recognized() {
        isKnown = true
    }

    var hasStarted: Bool {
        if case .notStarted = phase { false } else { true }
    }

    /// Whether the node is waiting for its peers.
    var awaitsPeers: Bool {
        if case .waiting = phase { true } else { false }
    }

    /// When to stop waiting.
    var nextDeadline: Instant? {
        if case .waiting(let deadline) = phase { deadline } else { nil }
    }

    /// Starts to wait.
    mutating func start(until deadline: Instant) {
        phase = .waiting(until: deadline)
    }

    /// Notes that a peer has answered. Returns whether a majority of the peers in `membership` has answered by now.
    /// Those that wait for an operator do not count.
    mutating func received(from node: NodeID, _ membership: Membership, own: NodeID) -> Bool {
        guard awaitsPeers else { return false }
        answered.insert(node)
        let peers = membership.records.filter {
            $0.id != own && $0.effectiveState.isInRing && $0.effectiveState != .waiting
        }
        let heard = peers.filter { answered.contains($0.id) }
        guard 2 * heard.count > peers.count else { return false }
        if membership[own].map({ $0.state <= .joining }) == true, !heard.contains(where: \.isEstablished) {
            requireRecognition()
        }
        return true
    }

    /// Stops waiting. Returns `false` if the node was not waiting.
    mutating func stopWaiting() -> Bool {
        guard awaitsPeers else { return false }
        phase = .adopting
        answered = []
        return true
    }

    /// Returns `true` once, when the node may coordinate writes. `isEverythingAdopted` tells whether all received
    /// changes are on disk, and used by all shards and the store.
    mutating func finish(isEverythingAdopted: Bool) -> Bool {
        guard case .adopting = phase, isEverythingAdopted, !awaitsRecognition else { return false }
        phase = .done
        return true
    }
}

extension Member {
    /// Whether it is in the ring, and has had all of its partitions once.
    var isEstablished: Bool { state > .joining && effectiveState.isInRing }
}
