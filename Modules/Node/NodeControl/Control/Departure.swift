import PlantedBugs
import Ring
import StateMachines

/// What a node still has for other nodes.
enum Remains: Equatable {
    case nothing
    /// Copies or hints.
    case copies
    /// It cannot tell yet, because it has just started, or a ring has not taken effect.
    case unknown
    /// Another start may find copies that this one could not read.
    case unreadLog
}

/// What keeps a node from being stopped for good.
enum DepartureObstacle: Equatable {
    /// Its departure does not take effect, because too many members would go.
    case heldBack
    /// Its record does not say that it should leave.
    case notLeaving
    /// Another start may find copies that this one could not read.
    case unreadLog
    /// It is still in the ring, and hands over its partitions.
    case handingOver
    /// Only it has these quarantined keys.
    case quarantine(keyCount: Int)
    /// It is out of the ring, but has copies or hints that earlier requests have left.
    case lastCopies
    /// Too few members know that it has left.
    case tooFewWitnesses
}

/// Decides when a node that an operator has told to leave does so, and when it may be stopped (<doc:Leaving>).
///
/// ```
///   staying ◄──► handing over ──nothing is left──► announcing ──handed over, and known──► reported
/// ```
/// It follows the node's record, so a node that restarts continues where it was. One function, `obstacle`, decides both
/// when it reports and when it may be stopped. The stop also waits for an empty quarantine, and for the last writes of
/// the shards.
struct Departure {
    /// What the node has to do next.
    enum Step: Equatable {
        /// Change the state in its record to `left`.
        case leaveRing
        /// Report that it has left.
        case report
    }

    private enum Phase: Equatable {
        case staying
        case handingOver(partitionCount: Int)
        /// Its record says that it has left. Other nodes may send copies until they know.
        case announcing
        case reported
    }

    private var phase = Phase.staying
    /// The members that have on disk that this node has left.
    private var witnesses: Set<NodeID> = []

    /// Whether this node is leaving, or has left and has not reported that yet.
    var isUnderWay: Bool { phase != .staying && phase != .reported }

    /// While this node hands over, the number of partitions that it had when it began to leave, or when it started.
    var partitionCount: Int? {
        if case .handingOver(let count) = phase { count } else { nil }
    }

    /// Follows this node's record, and returns the step that is due.
    mutating func advance(_ record: Member, in ring: HashRing, remains: @autoclosure () -> Remains) -> Step? {
        switch record.effectiveState {
        case .waiting, .joining, .up, .removed:
            phase = .staying
            return nil
        case .leaving:
            if partitionCount == nil { phase = .handingOver(partitionCount: record.holdings.count) }
            if PlantedBug.leavesBeforeHandover.isPlanted, remains() == .nothing { return .leaveRing }
            return record.holdings.isEmpty && remains() == .nothing ? .leaveRing : nil
        case .left:
            guard phase != .reported else { return nil }
            phase = obstacle(of: record, in: ring, remains: remains()) == nil ? .reported : .announcing
            return phase == .reported ? .report : nil
        }
    }

    /// Returns what keeps the node with this record from being stopped for good, or `nil` if nothing does.
    func obstacle(
        of record: Member?, in ring: HashRing, remains: Remains, quarantinedKeys: Int = 0
    ) -> DepartureObstacle? {
        if record?.isHeldBack == true { return .heldBack }
        return switch record?.effectiveState {
        case .waiting, .joining, .up, nil: .notLeaving
        case .leaving where remains == .unreadLog, .left where remains == .unreadLog: .unreadLog
        case .leaving: .handingOver
        case .left where quarantinedKeys > 0, .removed where quarantinedKeys > 0: .quarantine(keyCount: quarantinedKeys)
        case .left where remains != .nothing, .removed where remains != .nothing: .lastCopies
        case .left: isKnown(in: ring) ? nil : .tooFewWitnesses
        case .removed: nil
        }
    }

    /// Notes from a member's answer to an exchange whether it knows that this node has left.
    mutating func heard(_ known: Membership, from node: NodeID, about record: Member) {
        guard record.state == .left, known[record.id]?.state == .left || known.hasForgotten(record) else { return }
        witnesses.insert(node)
    }

    /// Returns whether as many members know that this node has left as would store a write. If it stopped earlier, it
    /// could remain in their rings as a member that is down.
    private func isKnown(in ring: HashRing) -> Bool {
        if PlantedBug.stopsBeforeOthersKnow.isPlanted { return true }
        let staying = ring.members.filter(\.effectiveState.isPlaced)
        let writeQuorum = min(staying.count, ring.configuration.replicas) / 2 + 1
        return staying.count { witnesses.contains($0.id) } >= writeQuorum
    }

    /// Returns whether the node has to ask members if they know. They answer before they have stored the news, and do
    /// not call a node that has left. There is no deadline for this: gossip's timer wakes the node once a second.
    func needsWitnesses(in ring: HashRing) -> Bool {
        (phase == .announcing || phase == .reported) && !isKnown(in: ring)
    }
}
