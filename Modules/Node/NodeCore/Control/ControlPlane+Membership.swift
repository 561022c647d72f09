import Causality
import Gossip
import PlantedBugs
import Reaping
import Ring
import StateMachines
import WireFormat

// MARK: - Start

extension ControlPlane {
    /// Starts the gossip protocol, and publishes the first view.
    func start(seeds: [GossipAddress], at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard !hasStarted else { return }
        hasStarted = true
        gossip.receive(.digestChanged(membership.epoch.digest), at: now, into: &gossipEffects)
        let known = membership.records.filter { $0.id != own && $0.effectiveState.isInRing }
            .compactMap { GossipAddress(host: $0.host, port: $0.port) }
        let all = seeds + known.filter { !seeds.contains($0) }
        // A node joins the cluster once, but the gossip group at each start.
        notifyGossip(.join(seeds: Array(all.prefix(SWIM.seedLimit))), at: now, into: &effects)
        startup.start(until: now.advanced(by: configuration.peerWaitLimit))
        eviction.schedule(after: now)
        splitWatch.update(from: membership, own: own, at: now)
        noteDeparture()
        if ownRecord?.effectiveState == .waiting {
            effects.emit(.observe(.waiting))
        }
        publish(at: now, into: &effects)
        startExchanges(at: now, into: &effects)
        if all.isEmpty {
            stopWaiting(at: now, into: &effects)
        }
    }

    /// Stops waiting although too few peers have answered. The disk may be an old image, and the peers that know may be
    /// among those that did not answer. So the node uses a new actor for its writes.
    func stopWaitingWithoutMajority(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if configuration.peerWaitLimit > .zero, durableMembership.pending.hasOthers(than: own) {
            effects.emit(.adoptActor(NodeID(high: generator.next(), low: generator.next())))
            if isNew { startup.requireRecognition() }
        }
        stopWaiting(at: now, into: &effects)
    }

    /// Ends the wait for the peers (``StartupGuard``): transfers may begin now, and writes once everything that the
    /// peers have sent is on disk and used by all shards.
    private func stopWaiting(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard startup.stopWaiting() else { return }
        notifyTransfersOfView(at: now, into: &effects)
        becomeUpIfComplete(into: &effects)
        acceptWritesIfAdopted(into: &effects)
    }

    func acceptWritesIfAdopted(into effects: inout Effects<ControlEffect>) {
        if startup.finish(isEverythingAdopted: publisher.isAdopted && durableMembership.isOnDisk) {
            effects.emit(.acceptWrites)
        }
    }
}

// MARK: - Exchanges with peers

extension ControlPlane {
    /// The answer to a peer's exchange, with this node's clocks and generation.
    func answer(at now: Instant) -> MembershipExchange {
        MembershipExchange(
            configuration: configuration.ring, clock: clock.ownTime(at: now),
            commonTime: hasComparedClocks ? clock.time(at: now) : 0, generation: transfers.generations.stored,
            membership: membership)
    }

    /// Exchanges memberships with a node, unless that is under way.
    func exchange(with node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard node != own, membership[node] != nil, exchanges.begin(with: node, at: now) else { return }
        effects.emit(
            .exchange(MembershipExchange(configuration: configuration.ring, membership: membership), with: node))
    }

    /// Exchanges memberships with a few random members, and with some to which there has been no connection yet.
    /// Without a connection, this node would notice their failure later.
    func startExchanges(at now: Instant, into effects: inout Effects<ControlEffect>) {
        var others = view.ring.members.map(\.id).filter { $0 != own && !reachability.unreachable.contains($0) }
        for node in others.filter({ !reachability.wasTried($0) }).prefix(Self.firstExchangeLimit) {
            exchange(with: node, at: now, into: &effects)
        }
        for _ in 0..<min(configuration.exchangeFanout, others.count) {
            let index = Int(generator.below(UInt64(others.count)))
            exchange(with: others.remove(at: index), at: now, into: &effects)
        }
    }

    /// The maximum number of members to contact at once because there has been no connection to them.
    private static let firstExchangeLimit = 16

    func exchangeAnswered(
        _ exchange: MembershipExchange, by node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        if let began = exchanges.end(with: node) {
            clocks.clock.adopt(exchange.commonTime, sent: began, received: now)
            if view.ring.index(of: node) != nil {
                clocks.clock.observe(exchange.clock, of: node, sent: began, received: now)
                reportClocks(into: &effects)
            }
        }
        guard isOfThisCluster(exchange, at: now, into: &effects) else {
            // The node answers, but belongs to another cluster now.
            reachability.lost(node, at: now)
            review(node, at: now, into: &effects)
            return
        }
        reachability.opened(node)
        review(node, at: now, into: &effects)
        if let record = exchange.membership[node], let address = GossipAddress(host: record.host, port: record.port) {
            // The gossip protocol may not know the member's new address.
            notifyGossip(.callAnswered(by: node, at: address), at: now, into: &effects)
        }
        noteWitness(node, with: exchange.membership, into: &effects)
        merge(exchange, from: node, at: now, into: &effects)
        guard exchange.membership[own] != nil, exchange.membership[node]?.isEstablished == true else { return }
        startup.recognized()
        acceptWritesIfAdopted(into: &effects)
    }

    /// Merges a peer's membership. `node` is the peer if this is the answer to an exchange that this node started.
    func merge(
        _ exchange: MembershipExchange, from node: NodeID?, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        // A node that is about to join sends an empty membership to get the cluster's parameters.
        guard !exchange.membership.records.isEmpty, isOfThisCluster(exchange, at: now, into: &effects) else { return }
        durableMembership.merge(exchange.membership, except: own)
        if let copy = exchange.membership[own] {
            compareOwnRecord(with: copy, at: now, into: &effects)
            durableMembership.noteOwnRecord(copy)
        } else if let record = ownRecord, exchange.membership.hasForgotten(record) {
            durableMembership.remove(own)
        }
        durableMembership.write(into: &effects)
        if let node { noteGeneration(in: exchange, of: node, at: now, into: &effects) }
        if let node, startup.received(from: node, durableMembership.pending, own: own) {
            stopWaiting(at: now, into: &effects)
        }
    }

    /// Returns whether a peer that has members belongs to this cluster. Reports another cluster once, and again every
    /// ten minutes.
    private func isOfThisCluster(
        _ exchange: MembershipExchange, at now: Instant, into effects: inout Effects<ControlEffect>
    ) -> Bool {
        guard exchange.configuration != configuration.ring, !exchange.membership.records.isEmpty else { return true }
        if reportedForeign?.clusterID != exchange.configuration.clusterID
            || reportedForeign.map({ $0.again <= now }) ?? true
        {
            reportedForeign = (exchange.configuration.clusterID, now.advanced(by: .seconds(600)))
            effects.emit(.observe(.foreignExchange(exchange.configuration)))
        }
        return false
    }
}

// MARK: - This node's record

extension ControlPlane {
    /// Changes this node's record. The change is published when it is on disk.
    func amendOwnRecord(into effects: inout Effects<ControlEffect>, _ change: (inout Member) -> Void) {
        if durableMembership.amend(own, change) {
            durableMembership.write(into: &effects)
        }
    }

    private func compareOwnRecord(
        with copy: Member, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        guard let record = durableMembership.pending[own] else { return }
        switch rollback.compare(copy, with: record) {
        case .nothing:
            break
        case .directive:
            durableMembership.merge(copy)
        case .conflict:
            correctOwnRecord(at: now, into: &effects)
        case .rollback:
            correctOwnRecord(at: now, into: &effects)
            handleRollback(at: now, into: &effects)
        }
    }

    /// Publishes this node's own record again, with a higher version than the one that a peer has. The node's own
    /// fields win, except that its state never goes back.
    func correctOwnRecord(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let record = durableMembership.pending[own], let conflicting = rollback.nextCorrection(at: now) else {
            return
        }
        durableMembership.merge(conflicting)
        amendOwnRecord(into: &effects) { merged in
            let state = max(merged.state, record.state)
            merged = record
            merged.state = state
        }
    }

    /// Handles the discovery that the disk was rolled back, or that another node runs on a copy of it. Dots and
    /// acknowledgements may exist that this node has forgotten, so it uses a new actor for its writes. It also gives up
    /// the partitions that others hold, and pulls them again.
    func handleRollback(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if PlantedBug.restoredNodeGoesOn.isPlanted { return }
        guard rollback.noteRollback() else { return }
        effects.emit(.observe(.rolledBack))
        effects.emit(.adoptActor(NodeID(high: generator.next(), low: generator.next())))
        var heldByOthers = PartitionSet.none(of: configuration.ring.partitions)
        for record in durableMembership.pending.records where record.id != own && record.effectiveState.isInRing {
            heldByOthers.formUnion(record.holdings)
        }
        amendOwnRecord(into: &effects) { record in
            record.holdings.subtract(heldByOthers)
        }
    }

    /// Changes the state from `joining` to `up` when this node holds all partitions that it owns. It may own none,
    /// because of a small weight. Does nothing while the node waits for its peers (``StartupGuard``).
    func becomeUpIfComplete(into effects: inout Effects<ControlEffect>) {
        guard !startup.isWaiting, let record = durableMembership.pending[own],
            record.effectiveState == .joining, let index = view.ring.index(of: own),
            view.ring.partitions(ownedBy: index).allSatisfy({ record.holdings.contains($0) })
        else { return }
        amendOwnRecord(into: &effects) { $0.state = .up }
    }
}
