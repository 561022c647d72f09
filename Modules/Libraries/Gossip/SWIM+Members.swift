import StateMachines

// Received records of other members, and their effects.
extension SWIM {
    /// How a record was received.
    enum Source {
        /// In a datagram.
        case datagram
        /// In a push-pull, from the member itself.
        case sender
        /// In a push-pull, from another member.
        case thirdParty
    }

    /// Handles received records in order. `peer` is the other side of a push-pull, or `nil` for a datagram.
    ///
    /// Most records arrive about a dozen times, so outdated ones are skipped before anything is copied.
    mutating func handle(
        _ updates: [GossipUpdate], inPushPullWith peer: NodeID? = nil, at now: Instant,
        into effects: inout Effects<GossipEffect>
    ) {
        for position in updates.indices {
            let id = updates[position].member.id
            let standing = MemberTable.Standing(updates[position].member)
            if let index = table.index(of: id), table.isOld(standing, by: updates[position].accuser, at: index) {
                continue
            }
            let source: Source = peer == nil ? .datagram : id == peer ? .sender : .thirdParty
            handle(updates[position], from: source, at: now, into: &effects)
        }
    }

    mutating func handle(
        _ update: GossipUpdate, from source: Source, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        // An earlier record in the same message may have completed our departure.
        guard isTakingPart else { return }
        let record = update.member
        guard record.id != own.id else { return handleOwnRecord(record, at: now, into: &effects) }
        guard let index = table.index(of: record.id) else {
            return admit(update, from: source, at: now, into: &effects)
        }
        guard !table.isOld(MemberTable.Standing(record), by: update.accuser, at: index) else { return }
        let held = table.standings[index]
        if record.status == .suspect, held.status == .suspect, record.incarnation == held.incarnation {
            confirm(index, by: update.accuser, at: now, into: &effects)
        } else if record.status == .unreachable, held.status.isProbed, configuration.secondOpinion {
            handleUnreachable(update, on: index, held, at: now, into: &effects)
        } else {
            adopt(update, at: index, at: now, into: &effects)
        }
    }

    /// Adds a member that was not known.
    private mutating func admit(
        _ update: GossipUpdate, from source: Source, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        let id = update.member.id
        // Otherwise members that still remember one that left would keep bringing it back to those that no longer do
        // (memberlist#253).
        guard source == .datagram || update.member.status != .left else { return }
        if table.isFull, let index = table.expendable {
            drop(index, into: &effects)
        }
        guard !table.isFull else { return effects.emit(.observe(.full(id))) }
        var member = update.member
        member.metadata = ByteBuffer(buffer: member.metadata)
        let index = table.insert(MemberTable.Entry(member: member, since: now, suspicion: nil, accuser: update.accuser))
        updateRotations(of: id, from: .left, to: member.status)
        switch member.status {
        case .alive:
            effects.emit(.observe(.joined(member)))
        case .suspect:
            effects.emit(.observe(.joined(member)))
            beginSuspicion(index, by: update.accuser, at: now)
            effects.emit(.observe(.suspected(member, by: update.accuser ?? id)))
        case .unreachable:
            effects.emit(.observe(.unreachable(member)))
        case .left:
            break
        }
        // A joining member that learns of a thousand others should not announce them all. Nor should an old record that
        // passes from state to state be announced each time as if its member had just published it (memberlist#312).
        if source != .thirdParty || member.status != .alive {
            queue.insert(GossipUpdate(member, accuser: update.accuser))
        }
    }

    /// Replaces the stored record of a member with a newer one.
    private mutating func adopt(
        _ update: GossipUpdate, at index: Int, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        guard let old = table.entries[index]?.member else { return }
        var member = update.member
        // A slice would keep the whole datagram in memory.
        member.metadata = member.metadata == old.metadata ? old.metadata : ByteBuffer(buffer: member.metadata)
        _ = table.update(index) { entry in
            entry.since = entry.member.status == member.status ? entry.since : now
            entry.member = member
            entry.accuser = update.accuser
            entry.suspicion = nil
        }
        removeDeadline(for: .suspicion(index))
        updateRotations(of: member.id, from: old.status, to: member.status)
        if member.status == .suspect {
            beginSuspicion(index, by: update.accuser, at: now)
        }
        observe(member, after: old, by: update.accuser, into: &effects)
        if old.status == .unreachable, member.status == .alive {
            // It may come from the other side of a partition, and know the current state of all members there.
            pushPullCandidate = member.address
        }
        queue.insert(GossipUpdate(member, accuser: update.accuser))
    }

    private func observe(
        _ member: GossipMember, after old: GossipMember, by accuser: NodeID?, into effects: inout Effects<GossipEffect>
    ) {
        if old.status == .left, member.status.isProbed {
            effects.emit(.observe(.joined(member)))
        } else if old.address != member.address || old.metadata != member.metadata {
            effects.emit(.observe(.changed(member)))
        }
        switch member.status {
        case .alive:
            if old.status == .suspect || old.status == .unreachable {
                effects.emit(.observe(.alive(member)))
            }
        case .suspect:
            effects.emit(.observe(.suspected(member, by: accuser ?? member.id)))
        case .unreachable:
            if old.status != .unreachable {
                effects.emit(.observe(.unreachable(member)))
            }
        case .left:
            if old.status != .left {
                effects.emit(.observe(.left(member)))
            }
        }
    }

    /// Updates the probe lists after a change of status.
    private mutating func updateRotations(of id: NodeID, from old: GossipMember.Status, to new: GossipMember.Status) {
        if old.isProbed, !new.isProbed {
            rotation.remove(id)
        } else if !old.isProbed, new.isProbed {
            rotation.insert(id, using: &generator)
        }
        if old == .unreachable, new != .unreachable {
            lost.remove(id)
        } else if old != .unreachable, new == .unreachable {
            lost.insert(id, using: &generator)
        }
    }

    mutating func forget(_ id: NodeID, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard isTakingPart, let index = table.index(of: id), var member = table.entries[index]?.member else { return }
        guard member.status != .left else { return }
        member.status = .left
        adopt(GossipUpdate(member), at: index, at: now, into: &effects)
    }

    /// Drops the members that left long ago. O(n).
    mutating func dropTombstones(at now: Instant, into effects: inout Effects<GossipEffect>) {
        for index in table.entries.indices {
            guard let entry = table.entries[index], entry.member.status == .left else { continue }
            if entry.since.nanoseconds(to: now) >= timing.tombstoneRetention {
                drop(index, into: &effects)
            }
        }
    }

    private mutating func drop(_ index: Int, into effects: inout Effects<GossipEffect>) {
        guard let member = table.entries[index]?.member else { return }
        updateRotations(of: member.id, from: member.status, to: .left)
        queue.remove(member.id)
        removeDeadline(for: .suspicion(index))
        table.remove(index)
        effects.emit(.observe(.dropped(member.id)))
    }
}

// Suspicion: from the first accuser to the unreachable status.
extension SWIM {
    /// Suspects a member that did not reply to our probe.
    mutating func suspect(_ id: NodeID, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard let index = table.index(of: id), var member = table.entries[index]?.member else { return }
        switch member.status {
        case .alive:
            member.status = .suspect
            adopt(GossipUpdate(member, accuser: own.id), at: index, at: now, into: &effects)
        case .suspect:
            confirm(index, by: own.id, at: now, into: &effects)
        case .unreachable, .left:
            break
        }
    }

    private mutating func beginSuspicion(_ index: Int, by accuser: NodeID?, at now: Instant) {
        let members = rotation.count + 1
        let scale = max(1, decimalLogarithm(Double(members)))
        let minimum = configuration.suspicionMultiplier * scale * Double(timing.probeInterval)
        let shrinks = configuration.suspicionConfirmations
        let suspicion = Suspicion(
            start: now, minimum: Int64(minimum),
            maximum: Int64(shrinks ? minimum * configuration.suspicionMaximumMultiplier : minimum),
            // There cannot be more confirmations than members other than the suspect and its first accuser.
            confirmationLimit: shrinks ? min(configuration.suspicionConfirmationLimit, max(0, members - 2)) : 0,
            accuser: accuser ?? own.id)
        _ = table.update(index) { $0.suspicion = suspicion }
        setDeadline(suspicion.deadline, for: .suspicion(index))
    }

    /// Counts a further accuser of a suspect. The first K are disseminated, so that all members count the same.
    private mutating func confirm(
        _ index: Int, by accuser: NodeID?, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        guard let accuser, table.update(index, { $0.suspicion?.confirm(by: accuser) ?? false }) == true,
            let entry = table.entries[index], let suspicion = entry.suspicion
        else { return }
        setDeadline(max(now, suspicion.deadline), for: .suspicion(index))
        queue.insert(GossipUpdate(entry.member, accuser: accuser))
    }

    /// Shortens our own suspicion to its minimum, but not further, because another member has declared this one
    /// unreachable.
    private mutating func handleUnreachable(
        _ update: GossipUpdate, on index: Int, _ held: MemberTable.Standing, at now: Instant,
        into effects: inout Effects<GossipEffect>
    ) {
        if held.status == .suspect, held.incarnation == update.member.incarnation {
            confirm(index, by: update.accuser, at: now, into: &effects)
        } else {
            var member = update.member
            member.status = .suspect
            adopt(GossipUpdate(member, accuser: update.accuser), at: index, at: now, into: &effects)
        }
        let deadline = table.update(index) { entry in
            entry.suspicion?.shorten()
            return entry.suspicion?.deadline
        }
        if let deadline = deadline ?? nil {
            setDeadline(max(now, deadline), for: .suspicion(index))
        }
    }

    mutating func suspicionIsOver(_ index: Int, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard var member = table.entries[index]?.member, member.status == .suspect else { return }
        member.status = .unreachable
        adopt(GossipUpdate(member, accuser: own.id), at: index, at: now, into: &effects)
    }
}

extension GossipMember.Status {
    /// Whether the member is probed in each pass, and can be asked for help.
    var isProbed: Bool { self == .alive || self == .suspect }
}
