import ClusterMessages
import Ring
import StateMachines

extension RequestedChange {
    /// Describes a change by the members' IDs.
    init(_ change: MembershipChange) {
        self =
            switch change {
            case .leave(let id): .leave("\(id)")
            case .stay(let id): .stay("\(id)")
            case .remove(let id): .remove("\(id)")
            case .replace(let id, let replacement, _): .replace("\(id)", with: "\(replacement)")
            case .setWeight(let id, let weight): .weight(Int(weight), of: "\(id)")
            case .setZone(let id, let zone): .zone(zone, of: "\(id)")
            case .admit(let id): .admit("\(id)")
            }
    }

    /// Returns the change to a membership. If several members have the name, a removal or a replacement means the one
    /// that cannot be reached, and any other change the one that can.
    package func resolved(
        in membership: Membership, isReachable: (Member) -> Bool
    ) throws(MembershipRequestFailure) -> MembershipChange {
        switch self {
        case .leave(let text):
            return .leave(try membership.member(named: text, preferring: isReachable).id)
        case .stay(let text):
            do throws(MembershipRequestFailure) {
                return .stay(try membership.member(named: text, preferring: isReachable).id)
            } catch {
                guard membership.hasLeft(text) else { throw error }
                throw MembershipRequestFailure("\(text) has left already, and can only join again", isTooLate: true)
            }
        case .remove(let text):
            let member = try membership.member(named: text) { !isReachable($0) }
            if member.name == text, isReachable(member),
                membership.records.contains(where: { $0.name == text && $0.effectiveState == .removed })
            {
                throw MembershipRequestFailure(
                    "a member \(text) was removed already, and the new one is running; remove it by its ID, \(member.id)"
                )
            }
            return .remove(member.id)
        case .replace(let text, let replacement):
            let new = try membership.member(named: replacement, preferring: isReachable)
            let old = try membership.member(named: text, besides: new.id) { !isReachable($0) }
            guard old.id != new.id else {
                let others = membership.records.filter { $0.id != new.id && $0.effectiveState.isInRing }
                throw MembershipRequestFailure(
                    "\(text) names only the node that is to take its place; the other members are "
                        + Set(others.map(\.name)).sorted().joined(separator: ", "))
            }
            return .replace(old.id, with: new.id, isAlive: isReachable(old))
        case .weight(let weight, let text):
            guard let weight = UInt32(exactly: weight), Member.weightLimits.contains(weight) else {
                throw MembershipRequestFailure(
                    "a weight must be from \(Member.weightLimits.lowerBound) to \(Member.weightLimits.upperBound)")
            }
            return .setWeight(try membership.member(named: text, preferring: isReachable).id, weight)
        case .zone(let zone, let text):
            guard zone.utf8.count <= Member.nameByteLimit else {
                throw MembershipRequestFailure("a zone must have at most \(Member.nameByteLimit) bytes")
            }
            return .setZone(try membership.member(named: text, preferring: isReachable).id, zone)
        case .admit(let text):
            return .admit(try membership.member(named: text, preferring: isReachable).id)
        }
    }
}
