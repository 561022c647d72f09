import Causality
import Gossip
import PlantedBugs
import ReplicaHandoff
import Ring
public import StateMachines

extension ControlPlane {
    func notifyGossip(
        _ event: consuming GossipEvent, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        gossip.receive(event, at: now, into: &gossipEffects)
        carryOutGossip(at: now, into: &effects)
    }

    func carryOutGossip(at now: Instant, into effects: inout Effects<ControlEffect>) {
        for effect in gossipEffects.takeAll() {
            switch effect {
            case .send(let datagram, let address):
                let stamped = clocks.stamp(
                    datagram, to: address, areExtensionsRead: durableMembership.areExtensionsRead, at: now)
                effects.emit(.send(stamped, to: address))
            case .pushPull(let state, let address):
                effects.emit(.pushPull(state, to: address))
            case .call(let node):
                // The gossip protocol only needs to know whether the node answers, and its membership is useful anyway.
                exchange(with: node, at: now, into: &effects)
            case .answerPushPull(let id, let state):
                effects.emit(.answerPushPull(id, state))
            case .refusePushPull(let id, let refusal):
                effects.emit(.refusePushPull(id, refusal))
            case .persistIncarnation(let incarnation):
                effects.emit(.persistIncarnation(incarnation))
            case .observe(let observation):
                report(observation, into: &effects)
                handle(observation, at: now, into: &effects)
            }
        }
    }

    /// A failed member keeps its partitions. Only the members that requests wait for change.
    private func handle(
        _ observation: GossipObservation, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch observation {
        case .joined(let member), .alive(let member), .changed(let member):
            handleAlive(member, at: now, into: &effects)
            notifyTransfers(.returned(member.id), at: now, into: &effects)
            exchange(with: member.id, at: now, into: &effects)
        case .suspected(let member, _):
            review(member.id, at: now, into: &effects)
        case .unreachable(let member), .left(let member):
            review(member.id, at: now, into: &effects)
            if PlantedBug.unreachableMemberIsRemoved.isPlanted {
                durableMembership.remove(member.id)
                durableMembership.write(into: &effects)
            }
        case .digestDiffers(let peer, _):
            exchange(with: peer, at: now, into: &effects)
        case .metNewerSelf:
            handleRollback(at: now, into: &effects)
        case .datagramsBlocked, .datagramsPass, .dropped, .full, .refuted, .wrongCluster, .healthChanged, .wokeLate,
            .started, .departed:
            break
        }
    }

    /// Connects at once to a member that the gossip protocol has found alive, at its current address.
    private func handleAlive(
        _ member: GossipMember, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        let hasMoved = view.ring.index(of: member.id) != nil && view.addresses(of: member.id).first != member.address
        if reachability.review(member.id, status: gossip.status(of: member.id), at: now) || hasMoved {
            publish(at: now, into: &effects)
        }
        effects.emit(.reconnect(member.id))
    }

    /// Publishes whether a member can be reached, if that has changed.
    func review(_ node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard node != own, membership[node] != nil else { return }
        if reachability.review(node, status: gossip.status(of: node), at: now) {
            publish(at: now, into: &effects)
        }
    }

    /// Returns the members that the gossip protocol knows at another address than that in their records. If all members
    /// have moved at once, they can only exchange their new records at these addresses.
    func relocatedMembers(in ring: HashRing) -> [NodeID: GossipAddress] {
        if PlantedBug.callsGoToStoredAddresses.isPlanted { return [:] }
        var relocated: [NodeID: GossipAddress] = [:]
        for member in ring.members where member.id != own {
            if let address = gossip.address(of: member.id), address.port != member.port || address.host != member.host {
                relocated[member.id] = address
            }
        }
        return relocated
    }
}

// MARK: - Clocks and names

extension ControlPlane {
    /// Sets this node's wall clock, in milliseconds since 1970. The driver calls this before each event.
    public func set(wall: UInt64, at now: Instant) {
        clocks.clock.set(wall: wall, at: now)
    }

    func readClock(
        of datagram: GossipDatagram, from address: GossipAddress, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let ring = view.ring
        clocks.read(datagram, from: address, at: now) { ring.index(of: $0) != nil }
        reportClocks(into: &effects)
    }

    /// Reports once when a member's clock has become wrong, and once when it is right again. Does nothing until most
    /// clocks were compared, because it is not known earlier which of them are wrong.
    func reportClocks(into effects: inout Effects<ControlEffect>) {
        guard hasComparedClocks else { return }
        for change in clocks.clock.takeChanges() {
            effects.emit(.observe(.clockChanged(change, name: membership[change.node]?.name ?? "")))
        }
    }

    /// Reports an observation with the member's name. The gossip finds a new member before its record arrives, so its
    /// joining is reported later.
    private func report(_ observation: GossipObservation, into effects: inout Effects<ControlEffect>) {
        let name = observation.member.flatMap { membership[$0]?.name }
        if case .joined(let member) = observation, name == nil {
            unnamedMembers = unnamedMembers.filter { $0.id != member.id && gossip.status(of: $0.id) != nil } + [member]
        } else {
            effects.emit(.observe(.gossip(observation, name: name)))
        }
    }

    /// Reports new members whose records have arrived.
    func reportNamedMembers(into effects: inout Effects<ControlEffect>) {
        guard !unnamedMembers.isEmpty else { return }
        for member in unnamedMembers {
            if let name = membership[member.id]?.name {
                effects.emit(.observe(.gossip(.joined(member), name: name)))
            }
        }
        unnamedMembers = unnamedMembers.filter { membership[$0.id] == nil }
    }

    /// Reports each other member that has this node's name and an open connection, once for as long as both keep the
    /// name. Both nodes continue, because only people and commands use names. A new member may take the name of a dead
    /// one.
    func reportNamesakes(into effects: inout Effects<ControlEffect>) {
        guard let name = membership[own]?.name else { return }
        var found: Set<NodeID> = []
        for record in membership.records
        where record.id != own && record.name == name && record.effectiveState.isInRing
            && reachability.isOpen(record.id)
        {
            found.insert(record.id)
            if !namesakes.contains(record.id) {
                effects.emit(.observe(.nameShared(with: record)))
            }
        }
        namesakes = found
    }
}
