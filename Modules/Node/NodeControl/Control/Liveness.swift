import Causality
import Gossip
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// Runs the gossip protocol, and publishes what it and this node's connections show about who can be reached.
///
/// A failed member keeps its partitions. Only the members that requests wait for change.
final class Liveness {
    private let cluster: ClusterState
    private let publication: Publication
    private let background: BackgroundWork
    private let rollback: RollbackRecovery
    private let notices: MemberNotices
    private var gossipEffects = Effects<GossipEffect>()

    init(
        _ cluster: ClusterState, publication: Publication, background: BackgroundWork, rollback: RollbackRecovery,
        notices: MemberNotices
    ) {
        self.cluster = cluster
        self.publication = publication
        self.background = background
        self.rollback = rollback
        self.notices = notices
    }

    func notifyGossip(_ event: consuming GossipEvent, at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.gossip.receive(event, at: now, into: &gossipEffects)
        carryOutGossip(at: now, into: &effects)
    }

    /// Handles a datagram, which may also show its sender's clock and membership.
    func receive(
        _ datagram: GossipDatagram, from address: GossipAddress, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let ring = cluster.view.ring
        let sample = cluster.clocks.read(datagram, from: address, at: now) { ring.index(of: $0) != nil }
        if let sample { measured(sample.roundTrip, to: sample.member, at: now, into: &effects) }
        notices.reportClocks(into: &effects)
        if case .acknowledgement(let sequence, let source, let digest) = datagram.message {
            let own = cluster.membership.epoch.digest
            cluster.splitWatch.heard(digest, from: source, sequence: sequence, own: own, at: now)
        }
        notifyGossip(.received(datagram, from: address), at: now, into: &effects)
    }

    /// Handles the round trip of a ping, in nanoseconds. A node has one in each period of the gossip protocol.
    private func measured(_ time: Int64, to node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.distance.record(time, to: node)
        let wall: UInt64 = cluster.clocks.clock.time(at: now)
        if let metadata = cluster.distance.review(cluster.view, by: cluster.gossip, wall: wall, at: now) {
            notifyGossip(.metadataChanged(metadata), at: now, into: &effects)
        }
        if cluster.distance.isAnnouncing(as: cluster.own) { tellAllMembers(into: &effects) }
        if cluster.distance.distances != cluster.view.distances { publication.publish(at: now, into: &effects) }
    }

    /// Sends this node's record to each member. A rumour can miss one, which then learns of it only after half a
    /// minute.
    private func tellAllMembers(into effects: inout Effects<ControlEffect>) {
        let datagram: GossipDatagram = GossipDatagram(
            cluster: cluster.configuration.clusterTag, message: .updates(source: cluster.own),
            updates: [GossipUpdate(cluster.gossip.own)])
        for member in cluster.view.ring.members where member.id != cluster.own {
            if let address = cluster.gossip.address(of: member.id) { effects.emit(.send(datagram, to: address)) }
        }
    }

    /// Handles that a connection to a node was opened.
    func reached(_ node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.reachability.opened(node)
        review(node, at: now, into: &effects)
        notices.reportNamesakes(into: &effects)
        background.notify(.returned(node), at: now, into: &effects)
    }

    /// Handles that a member has answered an exchange, in which it has this record of itself.
    func answered(_ node: NodeID, as record: Member?, at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.reachability.opened(node)
        review(node, at: now, into: &effects)
        // The gossip protocol may not know the member's new address.
        guard let record, let address = GossipAddress(host: record.host, port: record.port) else { return }
        notifyGossip(.callAnswered(by: node, at: address), at: now, into: &effects)
    }

    /// Handles that the connection to a node was lost, or could not be opened.
    func lost(_ node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>) {
        cluster.reachability.lost(node, at: now)
        review(node, at: now, into: &effects)
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if cluster.reachability.expire(at: now) {
            publication.publish(at: now, into: &effects)
        }
        notices.reportClocks(into: &effects)
        cluster.gossip.expire(at: now, into: &gossipEffects)
        carryOutGossip(at: now, into: &effects)
    }

    /// Pings the removed members whose turn it is (``SplitWatch``).
    func pingRemovedMembers(at now: Instant, into effects: inout Effects<ControlEffect>) {
        for (node, address) in cluster.splitWatch.expire(at: now) { ping(node, at: address, into: &effects) }
    }

    /// Pings one of the members that cannot be reached and that gossip does not probe, another one in each second.
    func pingAbsentMember(at now: Instant, into effects: inout Effects<ControlEffect>) {
        let absent: [Member] = cluster.view.ring.members.filter {
            cluster.reachability.unreachable.contains($0.id) && cluster.gossip.address(of: $0.id) == nil
        }
        guard cluster.isInRing, !absent.isEmpty else { return }
        let member: Member = absent[Int(now.nanoseconds.magnitude / 1_000_000_000) % absent.count]
        guard let address = GossipAddress(host: member.host, port: member.port) else { return }
        ping(member.id, at: address, into: &effects)
    }

    /// Pings a node outside of the gossip protocol, at its address there if it has one.
    private func ping(_ node: NodeID, at address: GossipAddress, into effects: inout Effects<ControlEffect>) {
        let ping = GossipDatagram.Message.ping(
            sequence: cluster.splitWatch.sequence, source: cluster.own, target: node,
            digest: cluster.membership.epoch.digest)
        let datagram = GossipDatagram(cluster: cluster.configuration.clusterTag, message: ping)
        effects.emit(.send(datagram, to: cluster.gossip.address(of: node) ?? address))
    }

    private func carryOutGossip(at now: Instant, into effects: inout Effects<ControlEffect>) {
        for effect in gossipEffects.takeAll() {
            switch effect {
            case .send(let datagram, let address):
                let stamped = cluster.clocks.stamp(datagram, to: address, at: now)
                effects.emit(.send(stamped, to: address))
            case .pushPull(let state, let address):
                effects.emit(.pushPull(state, to: address))
            case .call(let node):
                // The gossip protocol only needs to know whether the node answers, and its membership is useful anyway.
                cluster.exchange(with: node, at: now, into: &effects)
            case .answerPushPull(let id, let state):
                effects.emit(.answerPushPull(id, state))
            case .refusePushPull(let id, let refusal):
                effects.emit(.refusePushPull(id, refusal))
            case .persistIncarnation(let incarnation):
                effects.emit(.persistIncarnation(incarnation))
            case .observe(let observation):
                notices.report(observation, into: &effects)
                handle(observation, at: now, into: &effects)
            }
        }
    }

    private func handle(_ observation: GossipObservation, at now: Instant, into effects: inout Effects<ControlEffect>) {
        switch observation {
        case .joined(let member), .alive(let member), .changed(let member):
            handleAlive(member, at: now, into: &effects)
        case .suspected(let member, _):
            review(member.id, at: now, into: &effects)
        case .unreachable(let member), .left(let member):
            review(member.id, at: now, into: &effects)
            if PlantedBug.unreachableMemberIsRemoved.isPlanted {
                cluster.durable.remove(member.id)
                cluster.durable.write(into: &effects)
            }
        case .digestDiffers(let peer, _):
            cluster.exchange(with: peer, at: now, into: &effects)
        case .metNewerSelf:
            rollback.recover(at: now, into: &effects)
        case .datagramsBlocked, .datagramsPass, .dropped, .full, .refuted, .wrongCluster, .healthChanged, .wokeLate,
            .started, .departed:
            break
        }
    }

    /// Connects at once to a member that the gossip protocol has found alive, at its current address.
    private func handleAlive(_ member: GossipMember, at now: Instant, into effects: inout Effects<ControlEffect>) {
        let view = cluster.view
        let hasMoved = view.ring.index(of: member.id) != nil && view.addresses(of: member.id).first != member.address
        if cluster.reachability.review(member.id, status: cluster.gossip.status(of: member.id), at: now) || hasMoved {
            publication.publish(at: now, into: &effects)
        }
        effects.emit(.reconnect(member.id))
        background.notify(.returned(member.id), at: now, into: &effects)
        cluster.exchange(with: member.id, at: now, into: &effects)
    }

    /// Publishes whether a member can be reached, if that has changed.
    private func review(_ node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard node != cluster.own, cluster.membership[node] != nil else { return }
        if cluster.reachability.review(node, status: cluster.gossip.status(of: node), at: now) {
            publication.publish(at: now, into: &effects)
        }
    }
}

extension ControlConfiguration {
    /// What marks the datagrams of this cluster.
    package var clusterTag: ClusterTag { ClusterTag(name: cluster, clusterID: ring.clusterID) }
}
