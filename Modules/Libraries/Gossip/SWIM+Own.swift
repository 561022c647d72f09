import PlantedBugs
import StateMachines

// This member's own record: only the member itself raises its incarnation, and publishes it only once it is on disk.
extension SWIM {
    mutating func join(_ addresses: [GossipAddress], at now: Instant, into effects: inout Effects<GossipEffect>) {
        for address in addresses where address != own.address && !seeds.contains(address) {
            guard seeds.count < Self.seedLimit else { break }
            seeds.append(address)
        }
        switch phase {
        case .idle, .left:
            phase = .starting
            next.status = .alive
            raise(above: own.incarnation, at: now, into: &effects)
        case .running:
            askSeeds(into: &effects)
        case .starting, .leaving:
            break
        }
    }

    mutating func change(_ metadata: ByteBuffer, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard metadata.readableBytes <= GossipMember.metadataByteLimit, metadata != next.metadata else { return }
        next.metadata = metadata
        if phase == .running {
            raise(above: own.incarnation, at: now, into: &effects)
        }
    }

    mutating func leave(at now: Instant, into effects: inout Effects<GossipEffect>) {
        switch phase {
        case .idle, .starting:
            depart(into: &effects)
        case .running:
            phase = .leaving
            next.status = .left
            setDeadline(now.advanced(byNanoseconds: timing.leaveTimeout), for: .departure)
            raise(above: own.incarnation, at: now, into: &effects)
            departIfAnnounced(into: &effects)
        case .leaving, .left:
            break
        }
    }

    /// Handles a record of this member that a peer sent. If we did not publish it, we refute it with a higher
    /// incarnation.
    mutating func handleOwnRecord(_ record: GossipMember, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard record.incarnation >= own.incarnation else {
            // The sender has not received our refutation, or our record after a restart. If two members restarted while
            // they were disconnected, they only have such old records of each other (cf. memberlist#311, where they
            // were not corrected).
            if record.status != .alive, !queue.contains(own.id) {
                queue.insert(GossipUpdate(own))
            }
            return
        }
        if let pending = incarnations.pending, pending > record.incarnation {
            return  // A refutation already waits for the disk.
        }
        let isOurs =
            record.incarnation == own.incarnation && record.address == own.address && record.metadata == own.metadata
        // While starting, we can only compare with the last published record, which may have had another address.
        if record.incarnation > own.incarnation || (!isOurs && phase == .running) {
            effects.emit(.observe(.metNewerSelf(record)))
        } else if isOurs, record.status.rawValue <= own.status.rawValue {
            return
        }
        if record.status == .suspect || record.status == .unreachable {
            addToHealth(1, into: &effects)
        }
        if PlantedBug.accusedDoesNotContradict.isPlanted, phase != .starting { return }
        isRefuting = true
        raise(above: record.incarnation, at: now, into: &effects)
    }

    /// Publishes the pending status and metadata, under an incarnation above `floor`, as soon as that is on disk.
    private mutating func raise(above floor: UInt64, at now: Instant, into effects: inout Effects<GossipEffect>) {
        if let ceiling = incarnations.request(above: floor) {
            effects.emit(.persistIncarnation(ceiling))
        }
        raiseIfReady(at: now, into: &effects)
    }

    mutating func raiseIfReady(at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard phase != .idle, phase != .left, let incarnation = incarnations.takeReady() else { return }
        own.incarnation = incarnation
        own.status = next.status
        own.metadata = next.metadata
        queue.insert(GossipUpdate(own))
        if isRefuting {
            isRefuting = false
            effects.emit(.observe(.refuted(incarnation: incarnation)))
        }
        if phase == .starting {
            start(at: now, into: &effects)
        }
        departIfAnnounced(into: &effects)
    }

    private mutating func start(at now: Instant, into effects: inout Effects<GossipEffect>) {
        phase = .running
        effects.emit(.observe(.started(incarnation: own.incarnation)))
        // Spread the probes of members that start together.
        setDeadline(now.advanced(byNanoseconds: random(below: timing.probeInterval)), for: .period)
        setDeadline(now.advanced(byNanoseconds: random(below: timing.pushPullInterval)), for: .pushPull)
        askSeeds(into: &effects)
    }

    private mutating func random(below bound: Int64) -> Int64 {
        Int64(generator.below(UInt64(bound)))
    }

    /// Completes the departure once it was announced often enough, or if there is no member to announce it to.
    mutating func departIfAnnounced(into effects: inout Effects<GossipEffect>) {
        guard phase == .leaving, own.status == .left, rotation.isEmpty || !queue.contains(own.id) else { return }
        depart(into: &effects)
    }

    /// Stops, and discards all records of others: a member that joins again learns them again.
    mutating func depart(into effects: inout Effects<GossipEffect>) {
        phase = .left
        deadlines = DeadlineQueue()
        flights.removeAll()
        probe = nil
        queue.removeAll()
        table = MemberTable(capacity: configuration.memberLimit)
        rotation = ProbeRotation()
        lost = ProbeRotation()
        pushPullCandidate = nil
        isRefuting = false
        effects.emit(.observe(.departed))
    }
}
