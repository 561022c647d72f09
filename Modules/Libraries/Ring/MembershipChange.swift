import StateMachines

/// A change to the membership that an operator requests.
public enum MembershipChange: Hashable, Sendable {
    /// Has a member leave. It no longer owns partitions, hands over everything that it has, and then leaves the ring.
    case leave(NodeID)
    /// Cancels the departure of a member that is still leaving.
    case stay(NodeID)
    /// Removes a member at once. The other members restore its share from their copies. This is final: the node can
    /// only return as a new member, with an empty data directory.
    case remove(NodeID)
    /// Gives a member another weight, within ``Member/weightLimits``. Partitions move accordingly.
    case setWeight(NodeID, UInt32)
    /// Puts a member into another zone, of at most ``Member/nameByteLimit`` bytes. Partitions move accordingly.
    case setZone(NodeID, String)
    /// Admits a member that waits: it gets a share of the data.
    case admit(NodeID)
    /// Lets a new member take the place of another. If both have the same weight and zone, the new member gets exactly
    /// the partitions of the replaced one, and no others move. Otherwise others also move, as if the replaced member's
    /// weight or zone had changed.
    ///
    /// If the replaced member is alive, it keeps its partitions until the new one has them, and then leaves. Otherwise
    /// it is removed at once, which is final, and the new member restores its partitions from the other copies.
    ///
    /// This also admits a new member that waits.
    case replace(NodeID, with: NodeID, isAlive: Bool)

    /// The member that the change is about: for a replacement, the one that is replaced.
    public var member: NodeID {
        switch self {
        case .leave(let id), .stay(let id), .remove(let id), .setWeight(let id, _), .setZone(let id, _), .admit(let id),
            .replace(let id, _, _):
            id
        }
    }

    /// Why a change cannot be applied.
    public enum Refusal: Hashable, Sendable {
        /// The member of the change is unknown, has left, or was removed.
        case notAMember
        /// The replacement is not another member that is joining or waits. A member that is up already has a share of
        /// its own, which would have to move.
        case notJoining
        /// The replacement takes the place of a third member.
        case replacesAnother
        /// The member is leaving, and owns nothing that another weight or zone could change.
        case leaving
        /// The member does not wait to be admitted.
        case notWaiting
        /// The member's removal is held back, but is final.
        case beingRemoved
    }
}

extension Membership {
    /// Applies an operator's change. Returns `false`, and changes nothing, if there is a ``refusal(of:)``.
    ///
    /// Unlike a `MembershipPlan`, this neither judges risks nor guards against concurrent changes.
    @discardableResult
    public mutating func apply(_ change: MembershipChange) -> Bool {
        guard refusal(of: change) == nil else { return false }
        let isApplied = direct(change.member) { directive in
            switch change {
            case .leave: directive.successor(kind: .leave)
            case .stay: directive.successor(kind: .none)
            case .remove: directive.successor(kind: .remove)
            case .setWeight(_, let weight): directive.with(weight: weight)
            case .setZone(_, let zone): directive.with(zone: zone)
            case .admit: directive.admitted()
            case .replace(_, let replacement, let isAlive):
                directive.successor(kind: isAlive ? .leave : .remove, replacement: replacement)
            }
        }
        if isApplied, case .replace(_, let replacement, _) = change, self[replacement]?.effectiveState == .waiting {
            direct(replacement) { $0.admitted() }
        }
        return isApplied
    }

    /// Removes a member that is in the ring, even if it has the last copies of some partitions.
    package mutating func removeUnconditionally(_ id: NodeID) {
        if apply(.remove(id)) { insist(onRemovalOf: id) }
    }

    /// Lets a removal take effect whatever other changes are made at the same time.
    package mutating func insist(onRemovalOf id: NodeID) {
        direct(id) { $0.kind == .remove ? $0.with(.unconditional) : nil }
    }

    /// Returns why a change cannot be applied, or `nil` if it can. O(members).
    public func refusal(of change: MembershipChange) -> MembershipChange.Refusal? {
        guard let record = self[change.member], record.effectiveState.isInRing else { return .notAMember }
        if record.directive.kind == .remove, change != .remove(record.id) { return .beingRemoved }
        switch change {
        case .setWeight, .setZone: return record.effectiveState == .leaving ? .leaving : nil
        case .admit: return record.effectiveState == .waiting ? nil : .notWaiting
        case .leave, .stay, .remove: return nil
        case .replace(_, let replacement, _): return refusal(ofReplacing: record, with: replacement)
        }
    }

    private func refusal(ofReplacing record: Member, with replacement: NodeID) -> MembershipChange.Refusal? {
        let id = record.id
        let state = self[replacement]?.effectiveState
        // An operator may repeat the replacement, such as when the replaced member fails before it has left.
        let isRepeated = record.directive.replacement == replacement && state == .up
        guard replacement != id, state == .joining || state == .waiting || isRepeated else { return .notJoining }
        for other in records where other.id != id {
            if other.directive.replacement == replacement { return .replacesAnother }
        }
        return nil
    }
}

extension MembershipChange {
    private enum Tag: UInt8 {
        case remove = 1
        case setWeight
        case replaceAlive
        case replaceFailed
        case leave
        case stay
        case setZone
        case admit
    }

    /// Writes a byte for the kind of change, the member's ID, and the weight in four bytes, the zone after its length,
    /// or the replacement's ID if there is one.
    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .leave(let id):
            buffer.writeInteger(Tag.leave.rawValue)
            buffer.writeNodeID(id)
        case .stay(let id):
            buffer.writeInteger(Tag.stay.rawValue)
            buffer.writeNodeID(id)
        case .remove(let id):
            buffer.writeInteger(Tag.remove.rawValue)
            buffer.writeNodeID(id)
        case .setWeight(let id, let weight):
            buffer.writeInteger(Tag.setWeight.rawValue)
            buffer.writeNodeID(id)
            buffer.writeInteger(weight)
        case .setZone(let id, let zone):
            buffer.writeInteger(Tag.setZone.rawValue)
            buffer.writeNodeID(id)
            buffer.writePrefixed(zone)
        case .admit(let id):
            buffer.writeInteger(Tag.admit.rawValue)
            buffer.writeNodeID(id)
        case .replace(let id, let replacement, let isAlive):
            buffer.writeInteger((isAlive ? Tag.replaceAlive : .replaceFailed).rawValue)
            buffer.writeNodeID(id)
            buffer.writeNodeID(replacement)
        }
    }

    /// Reads what ``encode(into:)`` wrote.
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("a change")) else { throw .invalid("a change") }
        let id = try buffer.decodeNodeID("the member of a change")
        switch tag {
        case .leave:
            self = .leave(id)
        case .stay:
            self = .stay(id)
        case .remove:
            self = .remove(id)
        case .setWeight:
            let weight: UInt32 = try buffer.decodeInteger("a weight")
            guard Member.weightLimits.contains(weight) else { throw .invalid("a weight") }
            self = .setWeight(id, weight)
        case .setZone:
            self = .setZone(id, try buffer.decodePrefixedString(limit: Member.nameByteLimit, "a zone"))
        case .admit:
            self = .admit(id)
        case .replaceAlive, .replaceFailed:
            self = .replace(id, with: try buffer.decodeNodeID("a replacement"), isAlive: tag == .replaceAlive)
        }
    }
}
