import Reaping
import ReplicaHandoff
import Ring
import StateMachines
public import Storage

extension ControlPlane {
    /// Whether this node serves requests: the store accepts writes, and the node holds all partitions that it owns.
    ///
    /// - Parameter acceptsWrites: Whether this node has asked the others for its record since it started, so that the
    ///   store accepts writes.
    public func isServing(acceptsWrites: Bool) -> Bool {
        acceptsWrites && isInRing && !isNew && !transfers.generations.isRevalidating
    }

    /// Whether this node has never had all partitions that it owns.
    var isNew: Bool { ownRecord.map { $0.state <= .joining } ?? false }

    /// Returns whether this node is ready for requests, and otherwise what it waits for.
    ///
    /// - Parameters:
    ///   - acceptsWrites: As in ``isServing(acceptsWrites:)``.
    ///   - failure: The failure of the disk that makes the store reject writes.
    public func readiness(acceptsWrites: Bool, failure: StorageFailure?) -> Readiness {
        let isServing = isServing(acceptsWrites: acceptsWrites)
        let writeFailure = failure.map { "this node cannot accept writes: \($0); \($0.advice)" }
        // With a full disk, a node that has its data still serves reads and deletes.
        if let writeFailure, failure != .full || !isServing {
            return .notReady(writeFailure)
        }
        if isServing {
            return .ready(hasQuorum: view.hasQuorum, writeFailure: writeFailure)
        }
        switch ownRecord?.effectiveState {
        case .left: return .notReady("this node has left the cluster; \(afterLeaving)")
        case .removed: return .notReady("this node was removed from the cluster; \(afterLeaving)")
        case .waiting:
            let name = ownRecord?.name ?? ""
            return .notReady(
                "this node waits until an operator admits it: toystore plan --admit \(name) --commit; until then, it owns nothing, and only forwards requests"
            )
        default: break
        }
        if let revalidationProgress, !isNew || !transfers.generations.awaited.isEmpty {
            return .notReady(revalidationProgress)
        }
        guard isNew else {
            return .notReady("this node has just started, and is still asking the other members for its record")
        }
        return .notReady(joiningProgress)
    }

    /// What to do with a node that has left or was removed.
    private var afterLeaving: String {
        guard hasHandedOver else { return "keep it running until it has handed over its copies" }
        return "its quarantine may have late writes among deleted values, so look at toystore quarantine first; "
            + "then stop it, or let it join again with an empty data directory"
    }

    /// How many partitions this node has, and what keeps it from getting the others.
    private var joiningProgress: String {
        let progress = inboundProgress
        var text = "this node is joining: it has \(progress.partitionsDone) of \(progress.partitionsTotal) partitions"
        if progress.partitionsCopied > 0 { text += ", and most of the data of \(progress.partitionsCopied) more" }
        let silent = awaitedNames
        if !silent.isEmpty {
            text += "; the others may only be at \(silent.joined(separator: ", ")), which cannot be reached: "
            text += "start what is down, or give it up with toystore remove \(silent.joined(separator: " "))"
        }
        if progress.partitionsDamaged > 0 {
            text += "; \(Wording.count(progress.partitionsDamaged, "is damaged at its", "are damaged at their")) "
            text += "holders: write the damaged keys again, restore a backup, "
            text += "or start the damaged node with --accept-loss on"
        }
        return text
    }

    private var awaitedNames: [String] { awaitedHolders.compactMap { membership[$0]?.name }.sorted() }

    /// Finds the ``awaitedHolders`` of the latest view, and reports them if they have changed.
    func reportAwaitedHolders(into effects: inout Effects<ControlEffect>) {
        let view = publisher.latestForTransfers
        var found: Set<NodeID> = []
        if !reachability.unreachable.isEmpty {
            for partition in view.owned.subtracting(view.held) {
                let holders = view.holders(of: partition)
                let silent = holders.filter { !view.isReachable($0) }
                let needed = InboundTransfer.requiredCopies(
                    owners: view.owners(of: partition).count, holders: holders.count)
                if holders.count - silent.count < needed { found.formUnion(silent) }
            }
        }
        guard found != Set(awaitedHolders) else { return }
        awaitedHolders = found.sorted()
        if !found.isEmpty { effects.emit(.observe(.awaitsHolders(names: awaitedNames))) }
    }
}

extension StorageFailure {
    /// What an operator can do about a failed write.
    public var advice: String {
        switch self {
        case .full: "delete keys, or free space on the disk of the data directory; no restart is needed"
        case .readOnly, .outcomeUnknown: "check the disk and the system log, then restart the node"
        case .inputOutput: "check the disk and the system log"
        default: "the node tries again with the next write"
        }
    }
}
