import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Machines that fail for good, and nodes that are removed although they are running.
extension FaultInjector {
    /// Switches off the machine with the lossy disk. With `evict`, an operator only steps in after the faults.
    mutating func failForGood(_ kind: FaultKind, in world: World) {
        let host = world.hosts[lossyHost]
        guard !host.isGone, !isLossyDiskReplaced, !world.directory.hasClones, !hasRemovedRunningMember,
            stayingHosts(world).count > world.ring.replicas, keepsSite(without: host, in: world)
        else { return }
        world.report("host \(host.index) fails for good")
        world.marks.count(.permanentFailure)
        hasLostDisk = true
        hasLostCopies = true
        switchOff(host, in: world)
        removals.append(host.id)
        if kind == .removeDead {
            world.after(draw(Self.second...60 * Self.second), .remedy(.remove(member: host.id)))
        }
    }

    /// Until it knows of its removal, such a node serves requests with copies that the others no longer count.
    mutating func noteRemovalOfRunningMember() {
        hasRemovedRunningMember = true
        hasLostCopies = true
        hasLapse = true
    }

    /// Does what an operator would: switches removed nodes off once they have handed over their copies, and insists on
    /// removals that are held back for a disk that is gone.
    mutating func retireRemovedNodes(in world: World) {
        guard mayRemoveRunningMembers || hasLostDisk, let membership = world.mergedMembership else { return }
        for host in world.hosts where mayRemoveRunningMembers && !host.isGone && isRemoved(host, in: membership) {
            noteRemovalOfRunningMember()
            guard let node = host.node, node.view.ownIndex == nil, node.workCount == 0 else { continue }
            world.report("host \(host.index) was removed, and has handed over its copies")
            world.marks.count(.removedNodeHandedOver)
            retire(host, in: world)
        }
        if isOver, mayRemoveRunningMembers { endSplit(in: world) }
        for case .removalHeldBack(let member) in membership.conflicts
        where !removals.contains(member) && !world.hosts.contains(where: { $0.id == member && !$0.isGone }) {
            remove(member, in: world)
        }
    }

    /// Stops the smaller side of a cluster that reports a split, as Recovery.md says. Two sides that have removed each
    /// other's members merge only while they have one in common, and that one may have left.
    private mutating func endSplit(in world: World) {
        func side(of host: SimulatedHost) -> [SimulatedHost] {
            world.hosts.filter { !$0.isGone && host.node?.view.ring.index(of: $0.id) != nil }
        }
        for reporter in world.hosts {
            for other in world.hosts where reporter.node?.estrangedMembers.contains(other.id) == true {
                let (kept, stopped): ([SimulatedHost], [SimulatedHost]) = (side(of: reporter), side(of: other))
                guard stopped.count <= kept.count, !stopped.contains(where: { host in kept.contains { $0 === host } })
                else { continue }
                for host in stopped {
                    world.report("host \(host.index) is on the other side of a split, and is stopped")
                    abandonedDisks += 1
                    retire(host, in: world)
                }
            }
        }
    }

    /// Ends a node that has just started, if it knows that it was removed. A real one refuses to start.
    mutating func refuseIfRemoved(_ host: SimulatedHost, in world: World) {
        guard mayRemoveRunningMembers, host.node?.exchange.membership[host.id]?.effectiveState == .removed,
            let membership = world.mergedMembership, isRemoved(host, in: membership)
        else { return }
        world.report("host \(host.index) was removed, and is refused")
        world.marks.count(.removedNodeRefused)
        noteRemovalOfRunningMember()
        abandonedDisks += 1
        retire(host, in: world)
    }

    var mayRemoveRunningMembers: Bool { [.evict, .twoRemovals, .turnover].contains { options[$0] > 0 } }

    /// Whether a membership has removed the node of a host, or has already forgotten it.
    func isRemoved(_ host: SimulatedHost, in membership: Membership) -> Bool {
        if let record = membership[host.id] { return record.effectiveState == .removed }
        return host.node?.exchange.membership[host.id].map(membership.hasForgotten) ?? false
    }

    private mutating func retire(_ host: SimulatedHost, in world: World) {
        switchOff(host, in: world)
        // It may have been the only node that knew.
        remove(host.id, in: world)
    }

    private mutating func remove(_ member: NodeID, in world: World) {
        removals.append(member)
        world.after(Self.second, .remedy(.remove(member: member)))
    }
}
