import Causality
import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// Keeps this node's membership in step with those of its peers, from the node's start on.
///
/// The members exchange their memberships, which converge by merging: when a membership changes, when a gossip message
/// has another digest, when two nodes disagree about a partition, and when a member joins or returns. The ring is a
/// function of the membership, so all members get the same ring.
struct MembershipSync {
    let cluster: ClusterState
    let liveness: Liveness
    let publication: Publication
    let background: BackgroundWork
    let generations: GenerationFollower
    let rollback: RollbackRecovery
    let commits: Commits
    let notices: MemberNotices
    let sickness: SickWatch

    // MARK: - Start

    /// Starts the gossip protocol, and publishes the first view.
    func start(seeds: [GossipAddress], at now: Instant, into effects: inout Effects<ControlEffect>) {
        let membership = cluster.membership
        let known = membership.records.filter { $0.id != cluster.own && $0.effectiveState.isInRing }
            .compactMap { GossipAddress(host: $0.host, port: $0.port) }
        let all = seeds + known.filter { !seeds.contains($0) }
        cluster.startup.start(until: now.advanced(by: cluster.configuration.peerWaitLimit))
        liveness.notifyGossip(.digestChanged(membership.epoch.digest), at: now, into: &effects)
        // A node joins the cluster once, but the gossip group at each start.
        liveness.notifyGossip(.join(seeds: Array(all.prefix(SWIM.seedLimit))), at: now, into: &effects)
        cluster.splitWatch.update(from: membership, own: cluster.own, at: now)
        if cluster.ownRecord?.effectiveState == .waiting {
            effects.emit(.observe(.waiting))
        }
        publication.publish(at: now, into: &effects)
        cluster.startExchanges(at: now, into: &effects)
        if all.isEmpty {
            startBackgroundWork(at: now, into: &effects)
        }
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.durable.expire(at: now, into: &effects)
        cluster.spreadChanges(at: now, into: &effects)
        if let end = cluster.startup.nextDeadline, end <= now {
            stopWaitingWithoutMajority(at: now, into: &effects)
        }
        rollback.correctOwnRecord(at: now, into: &effects)
        for node in cluster.voters.expire(in: cluster.view, at: now) {
            cluster.exchange(with: node, at: now, into: &effects)
        }
    }

    /// Stops waiting although too few peers have answered. The disk may be an old image, and the peers that know may be
    /// among those that did not answer. So the node uses a new actor for its writes.
    private func stopWaitingWithoutMajority(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if cluster.configuration.peerWaitLimit > .zero, cluster.merged.hasOthers(than: cluster.own) {
            cluster.changeActor(into: &effects)
            if cluster.isNew { cluster.startup.requireRecognition() }
        }
        startBackgroundWork(at: now, into: &effects)
    }

    /// Ends the wait for the peers (``StartupGuard``), and starts the background work, such as the transfers of a join.
    private func startBackgroundWork(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard cluster.startup.stopWaiting() else { return }
        background.start(at: now, into: &effects)
    }

    // MARK: - Exchanges with peers

    /// Merges a peer's membership, and answers with this node's, its clocks and its generation.
    func exchangeRequested(
        _ exchange: MembershipExchange, by caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        // A node that is about to join sends an empty membership to get the cluster's parameters.
        if !exchange.membership.records.isEmpty, isOfThisCluster(exchange, at: now, into: &effects) {
            merge(exchange.membership, at: now, into: &effects)
            if let note = exchange.sickNote { sickness.receive(note, at: now, into: &effects) }
        }
        let clock = cluster.clocks.clock
        var answer = MembershipExchange(
            configuration: cluster.configuration.ring, clock: clock.ownTime(at: now),
            commonTime: clock.hasMajority ? clock.time(at: now) : 0, generation: generations.storedGeneration,
            membership: cluster.membership)
        answer.isCatchingUp = !background.machines.catchUp.doubted.isEmpty
        answer.vitals = sickness.vitals
        answer.evictionSeconds = cluster.configuration.evictAfter.map { UInt32(clamping: $0.components.seconds) }
        effects.emit(.answerExchange(answer, caller))
    }

    /// Handles a node's answer to an exchange. Returns whether it has the membership of this cluster.
    func exchangeAnswered(
        _ exchange: MembershipExchange, by node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>
    ) -> Bool {
        if let began = cluster.exchanges.end(with: node) {
            cluster.clocks.clock.adopt(exchange.commonTime, sent: began, received: now)
            if cluster.view.ring.index(of: node) != nil {
                cluster.clocks.clock.observe(exchange.clock, of: node, sent: began, received: now)
                notices.reportClocks(into: &effects)
            }
        }
        let theirs = exchange.membership
        guard theirs.records.isEmpty || isOfThisCluster(exchange, at: now, into: &effects) else {
            // The node answers, but belongs to another cluster now.
            liveness.lost(node, at: now, into: &effects)
            return false
        }
        liveness.answered(node, as: theirs[node], at: now, into: &effects)
        guard !theirs.records.isEmpty else { return false }
        merge(theirs, at: now, into: &effects)
        cluster.voters.heard(from: node, isCatchingUp: exchange.isCatchingUp, at: now)
        if let vitals = exchange.vitals { sickness.check.heard(vitals, from: node, at: now) }
        generations.noteGeneration(in: exchange, of: node, at: now, into: &effects)
        if cluster.startup.received(from: node, cluster.merged, own: cluster.own) {
            startBackgroundWork(at: now, into: &effects)
        }
        if theirs[cluster.own] != nil, theirs[node]?.isEstablished == true {
            cluster.startup.recognized()
        }
        return true
    }

    private func merge(_ theirs: Membership, at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.durable.merge(theirs, except: cluster.own)
        if let copy = theirs[cluster.own] {
            rollback.compareOwnRecord(with: copy, at: now, into: &effects)
            cluster.durable.noteOwnRecord(copy)
        } else if let record = cluster.ownRecord, theirs.hasForgotten(record) {
            cluster.durable.remove(cluster.own)
        }
        cluster.durable.write(into: &effects)
    }

    /// Returns whether a peer belongs to this cluster, and reports it otherwise.
    private func isOfThisCluster(
        _ exchange: MembershipExchange, at now: Instant, into effects: inout Effects<ControlEffect>
    ) -> Bool {
        guard exchange.configuration != cluster.configuration.ring else { return true }
        notices.report(foreign: exchange.configuration, at: now, into: &effects)
        return false
    }

    // MARK: - The membership file

    /// Handles a write of the membership file. If it contained changes, they take effect now: the node publishes the
    /// new ring to its shards, and the changes to other members.
    func persisted(at now: Instant, into effects: inout Effects<ControlEffect>) {
        let (state, conflicts) = (cluster.ownRecord?.effectiveState, cluster.membership.conflicts)
        if cluster.durable.written() {
            let membership = cluster.membership
            for conflict in membership.conflicts where !conflicts.contains(conflict) {
                effects.emit(.observe(.conflict(conflict, explanation: membership.explain(conflict))))
            }
            stateChanged(from: state, into: &effects)
            liveness.notifyGossip(.digestChanged(membership.epoch.digest), at: now, into: &effects)
            publication.publish(at: now, into: &effects)
            cluster.spreading.noteChange()
            cluster.spreadChanges(at: now, into: &effects)
            commits.answerWritten(into: &effects)
            // Otherwise the choice would end if its only member's disk went back.
            if !cluster.startup.awaitsPeers, cluster.isInRing, membership.choosesBalancedTables {
                cluster.amendOwnRecord(into: &effects) { $0.chooseBalancedTables() }
            }
        }
        cluster.durable.write(into: &effects)
        generations.followReportedGeneration(at: now, into: &effects)
    }

    /// Handles that this node's state may have changed from `before`.
    private func stateChanged(from before: MemberState?, into effects: inout Effects<ControlEffect>) {
        guard let state = cluster.ownRecord?.effectiveState, state != before else { return }
        if !cluster.isNew { cluster.startup.recognized() }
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
}
