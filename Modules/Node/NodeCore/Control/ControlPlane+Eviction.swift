import Gossip
import Ring
import StateMachines

extension ControlPlane {
    /// Removes the members that have been absent for too long, if that loses nothing, and otherwise reports why not.
    ///
    /// Several nodes may do this at once. That is harmless: their removals merge into one.
    func evictAbsentMembers(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let deadline = eviction.nextDeadline, deadline <= now else { return }
        let view = view
        // If a removal is held back, the member has the last copies of something.
        let unreachable = view.ring.members.filter { !view.isReachable($0.id) && $0.directive.kind != .remove }.map(
            \.id)
        // The gossip protocol knows whether other members can still reach it.
        let absent = unreachable.filter { [.unreachable, .left, nil].contains(gossip.status(of: $0)) }
        let overdue = eviction.check(absent: absent, in: view, at: now)
        guard !startup.isWaiting, durableMembership.isOnDisk else { return }

        let reported = eviction.obstacle
        eviction.obstacle = nil
        guard !overdue.isEmpty else { return }
        let members = overdue.compactMap { membership[$0] }
        // All unreachable members are judged together. One by one, all of a zone but one would be removed.
        if let reason = reason(againstRemoving: unreachable) {
            let obstacle = EvictionObstacle(members: members.map(\.name).sorted(), reason: reason)
            eviction.obstacle = obstacle
            if obstacle != reported { effects.emit(.observe(.notEvicted(obstacle))) }
        } else if let plan = try? plan(overdue.map { .remove($0) }) {
            for member in members {
                effects.emit(.observe(.evicted(member)))
            }
            durableMembership.apply(plan)
            durableMembership.write(into: &effects)
        }
    }

    private func reason(againstRemoving members: [NodeID]) -> EvictionObstacle.Reason? {
        do throws(MembershipPlan.Failure) {
            return .init(against: try plan(members.map { .remove($0) }), in: view)
        } catch {
            return error == .wrongCount ? .tooMany : .fewerCopies
        }
    }
}
