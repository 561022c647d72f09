import Ring
import StateMachines

extension Membership {
    /// Returns why changes are impossible, in a sentence for operators.
    package func explain(_ failure: MembershipPlan.Failure) -> String {
        switch failure {
        case .wrongCount: "a plan must have from 1 to \(PlanToken.changeLimit) changes"
        case .notAMember(let change): "\(name(of: change.member)) is not a member any more"
        case .refused(let change, let refusal): explain(refusal, of: change)
        case .nobodyRemains: "no member would be left"
        }
    }

    private func explain(_ refusal: MembershipChange.Refusal, of change: MembershipChange) -> String {
        let member = name(of: change.member)
        switch refusal {
        case .notAMember: return "\(member) is not a member any more"
        case .notJoining: return "only a node that is joining or waits can take the place of \(member)"
        case .replacesAnother: return "the new node already takes the place of another member"
        case .leaving: return "\(member) is leaving, so its weight and zone do not matter"
        case .beingRemoved:
            return "\(member) is removed as soon as others have its copies, which cannot be changed"
        case .notWaiting: return "\(member) does not wait to be admitted"
        }
    }

    /// Returns why a change does not take effect and what to do, in a sentence for operators.
    func explain(_ conflict: MembershipConflict) -> String {
        switch conflict {
        case .leaveHeldBack(let id):
            "the departure of \(name(of: id)) is held back: with changes that were made at the same time, too few "
                + "members or zones would remain; add a member, or run toystore leave \(name(of: id)) --cancel"
        case .removalHeldBack(let id):
            "the removal of \(name(of: id)) is held back: with changes that were made at the same time, most "
                + "copies of some partitions would be lost; have it run until others have them, or, if its disk is "
                + "gone, repeat toystore remove \(name(of: id))"
        case .seatTaken(let id, let wanted, let winner):
            "\(name(of: id)) was to replace \(name(of: wanted)), but \(name(of: winner)) has; it has a share of its own "
                + "instead, and can leave if it is not needed"
        }
    }

    private func name(of id: NodeID) -> String { self[id]?.name ?? "\(id)" }
}
