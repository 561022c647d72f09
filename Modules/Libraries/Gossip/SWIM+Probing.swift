import PlantedBugs
import StateMachines

// The failure detector: one probe per period, helpers if it gets no reply, and the replies to others.
extension SWIM {
    mutating func beginPeriod(at now: Instant, into effects: inout Effects<GossipEffect>) {
        concludeProbe(at: now, into: &effects)
        let isAlone = rotation.isEmpty
        // Longer periods protect members from a slow prober. A member that is alone has none to probe, and should find
        // the others soon.
        let length = isAlone ? timing.probeInterval : health.scaled(timing.probeInterval)
        setDeadline(now.advanced(byNanoseconds: length), for: .period)
        periods &+= 1
        if let target = rotation.next(using: &generator) {
            let flight = Flight.probe(Flight.Probe(target: target))
            probe = ping(target, flight, for: health.scaled(timing.probeTimeout), at: now, into: &effects)
        }
        if isAlone || periods % configuration.reconnectionPeriods == 0 {
            pingLostMember(at: now, into: &effects)
        }
        startExtraPushPull(into: &effects)
        departIfAnnounced(into: &effects)
    }

    /// Pings the next member that is considered dead, in case it can be reached again.
    private mutating func pingLostMember(at now: Instant, into effects: inout Effects<GossipEffect>) {
        if PlantedBug.lostAreNotLookedFor.isPlanted { return }
        guard let target = lost.next(using: &generator) else { return }
        _ = ping(target, .reconnection(target), for: timing.probeInterval, at: now, into: &effects)
    }

    /// Pings a known member; returns `nil` if there is no room for another request.
    private mutating func ping(
        _ target: NodeID, _ flight: Flight, for time: Int64, at now: Instant, into effects: inout Effects<GossipEffect>
    ) -> SlotID? {
        guard let address = table.address(of: target), let slot = flights.insert(flight) else { return nil }
        setDeadline(now.advanced(byNanoseconds: time), for: .flight(Int(slot.index)))
        let message = GossipDatagram.Message.ping(
            sequence: flights.sequence(of: slot), source: own.id, target: target, digest: digest)
        send(message, to: address, of: target, into: &effects)
        return slot
    }

    private mutating func concludeProbe(at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard let slot = probe, case .probe(let concluded) = flights[slot] else { return }
        probe = nil
        finish(slot)
        if concluded.isAcknowledged || concluded.hasAnsweredCall {
            recordDatagramDelivery(of: concluded.target, pass: concluded.isAcknowledged, into: &effects)
            return
        }
        // Each helper that did not send a negative acknowledgement either suggests that this member's own network is at
        // fault.
        let missedNacks = configuration.nacks ? concluded.helpers - concluded.nacks : 0
        addToHealth(1 + missedNacks, into: &effects)
        suspect(concluded.target, at: now, into: &effects)
    }

    /// Handles the timeout of a request.
    mutating func handleFlightTimeout(_ index: Int, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard let slot = flights.id(at: index), let flight = flights[slot] else { return }
        switch flight {
        case .probe(let probe):
            if !probe.isAcknowledged {
                askHelpers(probe, slot, into: &effects)
                effects.emit(.call(probe.target))
            }
        case .reconnection:
            finish(slot)
        case .relay(var relay):
            guard configuration.nacks, !relay.isNacked else { return finish(slot) }
            relay.isNacked = true
            flights[slot] = .relay(relay)
            // A late reply is still forwarded.
            setDeadline(now.advanced(byNanoseconds: timing.probeInterval), for: .flight(index))
            nack(relay.requesterSequence, to: relay.requesterAddress, of: relay.requester, into: &effects)
        }
    }

    private mutating func askHelpers(
        _ probe: Flight.Probe, _ slot: SlotID, into effects: inout Effects<GossipEffect>
    ) {
        guard let address = table.address(of: probe.target) else { return }
        let helpers = rotation.sample(configuration.indirectProbes, using: &generator) { id in
            id != probe.target && table.status(of: id) == .alive
        }
        var asked = probe
        asked.helpers = helpers.count
        flights[slot] = .probe(asked)
        let message = GossipDatagram.Message.pingRequest(
            sequence: flights.sequence(of: slot), source: own.id, target: probe.target, address: address)
        for helper in helpers {
            if let helperAddress = table.address(of: helper) {
                send(message, to: helperAddress, of: helper, into: &effects)
            }
        }
    }

    private mutating func finish(_ slot: SlotID) {
        removeDeadline(for: .flight(Int(slot.index)))
        flights[slot] = nil
    }
}

// Received and sent datagrams.
extension SWIM {
    mutating func receive(
        _ datagram: GossipDatagram, from: GossipAddress, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        guard isTakingPart else { return }
        guard datagram.cluster == cluster else { return effects.emit(.observe(.wrongCluster(datagram.cluster))) }
        handle(datagram.updates, at: now, into: &effects)
        guard isTakingPart else { return }
        switch datagram.message {
        case .ping(let sequence, let source, let target, let digest):
            // The address may have belonged to another member before; its pings are not ours to answer (cortex#2130).
            guard target == own.id else { return }
            compare(digest, of: source, into: &effects)
            acknowledge(sequence, to: from, of: source, into: &effects)
            if table.index(of: source) == nil, source != own.id {
                pushPullCandidate = from
            }
        case .pingRequest(let sequence, let source, let target, let address):
            relay(sequence, for: source, from, target, address, at: now, into: &effects)
        case .acknowledgement(let sequence, let source, let digest):
            compare(digest, of: source, into: &effects)
            handle(acknowledgement: flights.id(of: sequence), from: source, digest: digest, into: &effects)
        case .negativeAcknowledgement(let sequence, _):
            let slot = flights.id(of: sequence)
            if case .probe(var probe) = flights[slot] {
                probe.nacks = min(probe.helpers, probe.nacks + 1)
                flights[slot] = .probe(probe)
            }
        case .updates:
            break
        }
    }

    private mutating func handle(
        acknowledgement slot: SlotID, from source: NodeID, digest: UInt64, into effects: inout Effects<GossipEffect>
    ) {
        switch flights[slot] {
        case .probe(var probe) where probe.target == source && !probe.isAcknowledged:
            probe.isAcknowledged = true
            flights[slot] = .probe(probe)
            addToHealth(-1, into: &effects)
        case .reconnection(let target) where target == source:
            finish(slot)
        case .relay(let relay) where relay.target == source:
            finish(slot)
            let message = GossipDatagram.Message.acknowledgement(
                sequence: relay.requesterSequence, source: source, digest: digest)
            send(message, to: relay.requesterAddress, of: relay.requester, into: &effects)
        default:
            break
        }
    }

    /// Pings a target on behalf of another member.
    private mutating func relay(
        _ sequence: UInt64, for requester: NodeID, _ requesterAddress: GossipAddress, _ target: NodeID,
        _ address: GossipAddress, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        guard target != own.id else {
            return acknowledge(sequence, to: requesterAddress, of: requester, into: &effects)
        }
        let relay = Flight.Relay(
            target: target, requester: requester, requesterAddress: requesterAddress, requesterSequence: sequence)
        guard flights.hasRoomForRelay, let slot = flights.insert(.relay(relay)) else {
            if configuration.nacks {
                nack(sequence, to: requesterAddress, of: requester, into: &effects)
            }
            return
        }
        let time = configuration.nacks ? timing.nackDelay : timing.probeInterval
        setDeadline(now.advanced(byNanoseconds: time), for: .flight(Int(slot.index)))
        let message = GossipDatagram.Message.ping(
            sequence: flights.sequence(of: slot), source: own.id, target: target, digest: digest)
        // Prefer our own address of the target: it is merged from all updates, and the requester's may be older.
        send(message, to: table.address(of: target) ?? address, of: target, into: &effects)
    }

    private mutating func acknowledge(
        _ sequence: UInt64, to address: GossipAddress, of recipient: NodeID, into effects: inout Effects<GossipEffect>
    ) {
        let message = GossipDatagram.Message.acknowledgement(sequence: sequence, source: own.id, digest: digest)
        send(message, to: address, of: recipient, into: &effects)
    }

    private mutating func nack(
        _ sequence: UInt64, to address: GossipAddress, of recipient: NodeID, into effects: inout Effects<GossipEffect>
    ) {
        let message = GossipDatagram.Message.negativeAcknowledgement(sequence: sequence, source: own.id)
        send(message, to: address, of: recipient, into: &effects)
    }

    private func compare(_ theirs: UInt64, of peer: NodeID, into effects: inout Effects<GossipEffect>) {
        if theirs != digest, let status = table.status(of: peer), status != .left {
            effects.emit(.observe(.digestDiffers(peer: peer, theirs: theirs)))
        }
    }

    /// Sends a message, and piggybacks as many updates as fit.
    ///
    /// The first one is a suspicion of the recipient, if there is one, because a member can only refute what it
    /// receives. For a suspect this is Lifeguard's buddy system (section IV-C); an unreachable member can return this
    /// way.
    mutating func send(
        _ message: GossipDatagram.Message, to address: GossipAddress, of recipient: NodeID,
        into effects: inout Effects<GossipEffect>
    ) {
        var updates: [GossipUpdate] = []
        var room = configuration.datagramByteLimit - GossipDatagram.encodedByteCount(of: message)
        let accusation = accusation(against: recipient)
        if let accusation {
            updates.append(accusation)
            room -= accusation.encodedByteCount
        }
        let sentLimit = configuration.retransmitMultiplier * decimalLogarithmRoundedUp(rotation.count + 2)
        queue.take(
            into: &updates, byteCount: room, countLimit: GossipDatagram.updateLimit, sentLimit: sentLimit,
            excluding: accusation?.member.id)
        effects.emit(.send(GossipDatagram(cluster: cluster, message: message, updates: updates), to: address))
    }

    private func accusation(against id: NodeID) -> GossipUpdate? {
        switch table.status(of: id) {
        case .alive, nil: nil
        case .suspect: configuration.buddy ? table[id]?.update : nil
        case .unreachable, .left: table[id]?.update
        }
    }

    mutating func sendUpdates(at now: Instant, into effects: inout Effects<GossipEffect>) {
        for target in rotation.sample(configuration.updateFanout, using: &generator, where: { _ in true }) {
            guard !queue.isEmpty, let address = table.address(of: target) else { continue }
            send(.updates(source: own.id), to: address, of: target, into: &effects)
        }
        departIfAnnounced(into: &effects)
    }

    /// Starts the timer for update datagrams, if there are pending updates and members to send them to.
    mutating func startUpdateTimer(at now: Instant) {
        guard let interval = timing.updateInterval, isTakingPart, !queue.isEmpty, !rotation.isEmpty else { return }
        let name = GossipTimer.updates.name(flightCapacity: flights.capacity)
        if deadlines.deadline(of: name) == nil {
            deadlines.set(now.advanced(byNanoseconds: interval), for: name)
        }
    }
}
