import PlantedBugs
import ReplicaHandoff
import Ring
import StateMachines

extension ControlPlane {
    /// Whether this node has left the cluster and the others have everything that it had, so that its process can be
    /// stopped for good, and its data directory deleted.
    ///
    /// Other nodes may send copies until they know that it has left. Those are handed over too.
    public var hasLeft: Bool { ownRecord?.effectiveState == .left && hasHandedOver }

    /// What keeps this node from being stopped for good, in a sentence; `nil` if nothing does, because it has left or
    /// was removed.
    public func unfinishedDeparture(damagedRecords: UInt64) -> String? {
        if ownRecord?.isHeldBack == true { return "its departure is held back; toystore status says why" }
        switch ownRecord?.effectiveState {
        case .removed: return nil
        case .left where hasHandedOver: return nil
        case .left: return "it hands over the last copies and hints"
        case .leaving: break
        case .waiting, .joining, .up, nil: return "it does not know yet that it should leave"
        }
        let count = ownRecord?.holdings.count ?? 0
        var text = count > 0 ? "it hands over \(count) partitions" : "it hands over the last copies and hints"
        let silent = view.ring.members.filter { !view.isReachable($0.id) }.map(\.name)
        if !silent.isEmpty {
            text += "; \(silent.joined(separator: ", ")) cannot be reached: start or remove it"
        }
        if damagedRecords > 0 {
            text += "; \(damagedRecords) damaged records cannot be handed over: if the other owners have their copies, "
            text += "remove this member instead"
        }
        return text
    }

    /// Whether no copies and no hints are left for other nodes.
    private var hasHandedOver: Bool {
        if PlantedBug.leavesBeforeHandover.isPlanted { return true }
        return hasInventory && publisher.isAdopted && durableMembership.isOnDisk
            && transfers.outbound.pending.isEmpty && transfers.hints.pending.isEmpty
    }

    /// Notes whether this node has to hand over its data, and how many partitions it has to begin with.
    mutating func noteDeparture() {
        isDeparting = [.leaving, .left].contains(ownRecord?.effectiveState)
        partitionsAtDeparture = ownRecord?.holdings.count ?? 0
    }

    /// Leaves the ring, if an operator has said so and the owners have all copies and hints of this node. Reports it
    /// once the rest is handed over too.
    mutating func leaveIfHandedOver(into effects: inout Effects<ControlEffect>) {
        guard !startup.isWaiting, isDeparting, hasHandedOver, let record = ownRecord else { return }
        switch record.effectiveState {
        case .leaving where record.holdings.isEmpty || PlantedBug.leavesBeforeHandover.isPlanted:
            amendOwnRecord(into: &effects) { $0.state = .left }
        case .left:
            isDeparting = false
            effects.emit(.observe(.left))
        default:
            break
        }
    }
}
