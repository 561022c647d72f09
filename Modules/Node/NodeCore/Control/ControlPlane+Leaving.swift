import PlantedBugs
import ReplicaHandoff
import Ring
import StateMachines

extension ControlPlane {
    /// Whether this node has left the cluster and the others have everything that it had, so that its process can be
    /// stopped for good, and its data directory deleted.
    ///
    /// Other nodes may send copies until they know that it has left. Those are handed over too.
    public var hasLeft: Bool { ownRecord?.effectiveState == .left && hasHandedOver && isDepartureKnown }

    /// What keeps this node from being stopped for good, in a sentence; `nil` if nothing does, because it has left or
    /// was removed.
    public func unfinishedDeparture(damagedRecords: UInt64, quarantinedKeys: Int = 0) -> String? {
        if ownRecord?.isHeldBack == true { return "its departure is held back; toystore status says why" }
        switch ownRecord?.effectiveState {
        case .leaving where awaitsRestart, .left where awaitsRestart:
            return DamageState.unread.explanation(of: "it")
        case .left where quarantinedKeys > 0, .removed where quarantinedKeys > 0:
            return "only it has \(Wording.count(quarantinedKeys, "quarantined key")): "
                + "restore or discard \(quarantinedKeys == 1 ? "it" : "them") with toystore quarantine"
        case .removed where hasHandedOver: return nil
        case .left where hasHandedOver: return isDepartureKnown ? nil : "too few members know yet that it has left"
        case .left, .removed: return "it hands over the last copies and hints"
        case .leaving: break
        case .waiting, .joining, .up, nil: return "it does not know yet that it should leave"
        }
        let count = ownRecord?.holdings.count ?? 0
        var text = "it hands over " + (count > 0 ? Wording.count(count, "partition") : "the last copies and hints")
        if let advice = Wording.unreachable(view.ring.members.filter { !view.isReachable($0.id) }.map(\.name)) {
            text += "; \(advice)"
        }
        if damagedRecords > 0 {
            text += "; \(Wording.count(damagedRecords, "damaged record")) cannot be handed over: "
            text += "if the other owners have their copies, remove this member instead"
        } else if !transfers.outbound.failedReads.isEmpty {
            text += "; its disk fails to read records that an owner lacks: if that lasts, remove this member instead"
        }
        return text
    }

    /// Whether no copies and no hints are left for other nodes.
    var hasHandedOver: Bool {
        if PlantedBug.leavesBeforeHandover.isPlanted { return true }
        return inventory != nil && !awaitsRestart && publisher.isAdopted && durableMembership.isOnDisk
            && transfers.outbound.pending.isEmpty && transfers.hints.pending.isEmpty
    }

    /// Whether another start may find copies that this one could not read. Only a removal gives them up.
    private var awaitsRestart: Bool { inventory?.hasUnreadLog == true && ownRecord?.effectiveState != .removed }

    /// Whether as many members know that this node has left as would store a write. If it stopped earlier, it could
    /// remain in their rings as a member that is down.
    private var isDepartureKnown: Bool {
        if PlantedBug.stopsBeforeOthersKnow.isPlanted { return true }
        let staying = view.ring.members.filter(\.effectiveState.isPlaced)
        return staying.count { departureWitnesses.contains($0.id) } > min(staying.count, configuration.ring.replicas)
            / 2
    }

    /// Notes from a member's answer whether it knows that this node has left.
    func noteWitness(_ node: NodeID, with known: Membership, into effects: inout Effects<ControlEffect>) {
        guard let record = ownRecord, record.state == .left else { return }
        if known[own]?.state == .left || known.hasForgotten(record) { departureWitnesses.insert(node) }
        leaveIfHandedOver(into: &effects)
    }

    /// Asks members until enough of them know. They answer before they have stored the news, and do not call a node
    /// that has left.
    func announceDeparture(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard view.ownIndex == nil, ownRecord?.effectiveState == .left, !isDepartureKnown else { return }
        startExchanges(at: now, into: &effects)
    }

    /// Notes whether this node has to hand over its data, and how many partitions it has to begin with.
    func noteDeparture() {
        isDeparting = [.leaving, .left].contains(ownRecord?.effectiveState)
        partitionsAtDeparture = ownRecord?.holdings.count ?? 0
    }

    /// Leaves the ring, if an operator has said so and the owners have all copies and hints of this node. Reports it
    /// once the rest is handed over too.
    func leaveIfHandedOver(into effects: inout Effects<ControlEffect>) {
        guard !startup.isWaiting, isDeparting, hasHandedOver, let record = ownRecord else { return }
        switch record.effectiveState {
        case .leaving where record.holdings.isEmpty || PlantedBug.leavesBeforeHandover.isPlanted:
            amendOwnRecord(into: &effects) { $0.state = .left }
        case .left where isDepartureKnown:
            isDeparting = false
            effects.emit(.observe(.left))
        default:
            break
        }
    }
}
