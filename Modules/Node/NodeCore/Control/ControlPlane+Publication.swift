import Causality
import Gossip
import Reaping
import ReplicaHandoff
import Ring
import StateMachines

extension ControlPlane {
    /// Handles a write of the membership file. If it contained changes, they take effect now: the node publishes the
    /// new ring to its shards, and the changes to other members.
    func membershipPersisted(at now: Instant, into effects: inout Effects<ControlEffect>) {
        let (before, conflicts) = (ownRecord?.effectiveState, membership.conflicts)
        if durableMembership.written() {
            for conflict in membership.conflicts where !conflicts.contains(conflict) {
                effects.emit(.observe(.conflict(conflict, explanation: membership.explain(conflict))))
            }
            stateChanged(from: before, into: &effects)
            notifyGossip(.digestChanged(membership.epoch.digest), at: now, into: &effects)
            publish(at: now, into: &effects)
            startExchanges(at: now, into: &effects)
            answerWrittenCommits(into: &effects)
        }
        durableMembership.write(into: &effects)
        followReportedGeneration(at: now, into: &effects)
        acceptWritesIfAdopted(into: &effects)
    }

    /// Handles that this node's state has changed from `before`.
    private func stateChanged(from before: MemberState?, into effects: inout Effects<ControlEffect>) {
        guard let state = ownRecord?.effectiveState, state != before else { return }
        noteDeparture()
        if !isNew { startup.recognized() }
        switch state {
        case .waiting, .joining, .up:
            if before == .leaving {
                effects.emit(.observe(.stays))
            } else if before == .waiting {
                effects.emit(.observe(.admitted))
            } else if state == .up {
                effects.emit(.observe(.up))
            }
        case .leaving: effects.emit(.observe(.leaving))
        case .left: break  // Reported when the rest is handed over.
        case .removed: effects.emit(.observe(.removed))
        }
    }

    /// Publishes the ring of the current membership, and which members can be reached, to the shards and the transfer
    /// machines.
    func publish(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard hasStarted else { return }
        var ring = view.ring
        if ring.epoch != membership.epoch {
            ring = HashRing(membership, configuration: configuration.ring, after: ring)
            clocks.clock.forget { ring.index(of: $0) == nil }
            effects.emit(.observe(.ringChanged(epoch: ring.epoch, members: ring.members.count)))
            let records = membership
            reachability.keep { records[$0] != nil }
            splitWatch.update(from: records, own: own, at: now)
            for member in ring.members where member.id != own {
                _ = reachability.review(member.id, status: gossip.status(of: member.id), at: now)
            }
        }
        let unreachable = reachability.unreachable
        let before = view
        for (index, member) in before.ring.members.enumerated()
        where !before.isReachable(MemberIndex(index)) && !unreachable.contains(member.id) {
            // It can be reached again, but each shard has its own connections, which may still wait after failures.
            effects.emit(.reconnect(member.id))
        }
        let next = ClusterView(
            ring: ring, own: own, unreachable: unreachable, gossipAddresses: relocatedMembers(in: ring),
            generation: transfers.generations.generation)
        clocks.clock.expect(others: ring.members.count - (next.ownIndex == nil ? 0 : 1))
        publisher.publish(next, into: &effects)
        notifyLister(.viewChanged(next), at: now, into: &effects)
        eviction.viewChanged(next)
        reportAwaitedHolders(into: &effects)
        reportNamedMembers(into: &effects)
        reportNamesakes(into: &effects)
        notifyTransfersOfView(at: now, into: &effects)
        becomeUpIfComplete(into: &effects)
    }

    /// Passes the latest view to the transfer machines, except while the node waits for its peers (``StartupGuard``):
    /// it must not claim or relinquish partitions then.
    func notifyTransfersOfView(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard !startup.isWaiting else { return }
        notifyTransfers(.viewChanged(publisher.latestForTransfers), at: now, into: &effects)
    }

    /// Handles that all shards use the view of an epoch or a later one.
    func adopt(_ epoch: RingEpoch, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let lost = publisher.adopt(epoch) else { return }
        acceptWritesIfAdopted(into: &effects)
        // Until now, the shards may have stored data as an owner, which the transfer machines do not know of.
        for partition in lost {
            notifyTransfers(.storedWithoutOwning(partition), at: now, into: &effects)
        }
        notifyTransfers(.viewAdopted(epoch), at: now, into: &effects)
    }
}
