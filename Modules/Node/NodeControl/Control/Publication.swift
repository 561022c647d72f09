import Causality
import Gossip
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// Makes views of what this node knows, and passes them to the shards and to the parts that work under a view.
struct Publication {
    let cluster: ClusterState
    let background: BackgroundWork
    let listing: ListingService
    let eviction: Eviction
    let notices: MemberNotices
    let sickness: SickWatch

    /// Publishes the ring of the current membership, and which members can be reached.
    func publish(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard cluster.startup.hasStarted else { return }
        let before = cluster.view
        let ring =
            before.ring.epoch == cluster.membership.epoch
            ? before.ring : makeRing(after: before.ring, at: now, into: &effects)
        let unreachable = cluster.reachability.unreachable
        for (index, member) in before.ring.members.enumerated()
        where !before.isReachable(MemberIndex(index)) && !unreachable.contains(member.id) {
            // It can be reached again, but each shard has its own connections, which may still wait after failures.
            effects.emit(.reconnect(member.id))
        }
        let next = ClusterView(
            ring: ring, own: cluster.own, unreachable: unreachable, gossipAddresses: relocatedMembers(in: ring),
            generation: background.machines.generations.generation, standing: background.machines.standing,
            sick: sickness.list, distances: cluster.distance.distances)
        cluster.clocks.clock.expect(others: ring.members.count - (next.ownIndex == nil ? 0 : 1))
        cluster.publisher.publish(next, into: &effects)
        listing.notify(.viewChanged(next), at: now, into: &effects)
        eviction.watch.viewChanged(next)
        notices.viewChanged(into: &effects)
        // Background work changes this node's record, which must not happen while it waits (``StartupGuard``).
        if !cluster.startup.awaitsPeers { background.passLatestView(at: now, into: &effects) }
    }

    /// Handles that all shards use the view of an epoch or a later one.
    func adopt(_ epoch: RingEpoch, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let lost = cluster.publisher.adopt(epoch) else { return }
        // Until now, the shards may have stored data as an owner, which the transfer machines do not know of.
        for partition in lost {
            background.notify(.storedWithoutOwning(partition), at: now, into: &effects)
        }
        background.notify(.viewAdopted(epoch), at: now, into: &effects)
    }

    /// Returns the ring of the current membership, and has what is kept for each member follow it.
    private func makeRing(
        after earlier: HashRing, at now: Instant, into effects: inout Effects<ControlEffect>
    ) -> HashRing {
        let membership = cluster.membership
        let ring = HashRing(membership, configuration: cluster.configuration.ring, after: earlier)
        effects.emit(.observe(.ringChanged(epoch: ring.epoch, members: ring.members.count)))
        cluster.clocks.clock.forget { ring.index(of: $0) == nil }
        cluster.distance.keep { ring.index(of: $0) != nil }
        cluster.reachability.keep { membership[$0] != nil }
        cluster.voters.follow(ring, after: earlier, own: cluster.own, at: now)
        cluster.splitWatch.update(from: membership, own: cluster.own, at: now)
        for member in ring.members where member.id != cluster.own {
            _ = cluster.reachability.review(member.id, status: cluster.gossip.status(of: member.id), at: now)
        }
        return ring
    }

    /// Returns the members that the gossip protocol knows at another address than that in their records. If all members
    /// have moved at once, they can only exchange their new records at these addresses.
    private func relocatedMembers(in ring: HashRing) -> [NodeID: GossipAddress] {
        if PlantedBug.callsGoToStoredAddresses.isPlanted { return [:] }
        var relocated: [NodeID: GossipAddress] = [:]
        for member in ring.members where member.id != cluster.own {
            guard let address = cluster.gossip.address(of: member.id) else { continue }
            if address.port != member.port || address.host != member.host { relocated[member.id] = address }
        }
        return relocated
    }
}
