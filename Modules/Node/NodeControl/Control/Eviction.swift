import Gossip
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// Removes the members that have been absent for too long, if that loses nothing, and otherwise reports why not.
///
/// Several nodes may do this at once. That is harmless: their removals merge into one.
final class Eviction {
    private let cluster: ClusterState
    var watch: EvictionWatch
    /// The `--evict-after` of other members in seconds, or the largest number for never. A restart can change it, so
    /// it lasts only as long as the connection. Never iterated.
    var limits: [NodeID: Int64] = [:]
    /// Why the overdue members are not removed, if there are any.
    private(set) var obstacle: EvictionObstacle?

    init(_ cluster: ClusterState) {
        self.cluster = cluster
        watch = EvictionWatch(limit: cluster.configuration.evictAfter)
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let deadline = watch.nextDeadline, deadline <= now else { return }
        let (view, membership) = (cluster.view, cluster.membership)
        // If a removal is held back, the member has the last copies of something.
        let unreachable = view.ring.members.filter { !view.isReachable($0.id) && $0.directive.kind != .remove }.map(
            \.id)
        // The gossip protocol knows whether other members can still reach it.
        let absent = unreachable.filter { [.unreachable, .left, nil].contains(cluster.gossip.status(of: $0)) }
        // The time of a cut does not count. Its links return one by one, and the last member would be overdue at once.
        let cut: [String] = PlantedBug.cutCountsAsAbsence.isPlanted ? [] : view.cutSites
        let cutOff: [NodeID] = cut.flatMap(SiteSurvey(cluster).members(of:))
        var overdue = watch.check(absent: absent.filter { !cutOff.contains($0) }, in: view, at: now)
        guard !cluster.startup.awaitsPeers, cluster.durable.isOnDisk else { return }
        if !overdue.isEmpty, !PlantedBug.shortestEvictionCounts.isPlanted {
            guard let longest = longestLimit(at: now, into: &effects) else { return }
            overdue.removeAll { watch.seconds(ofAbsenceOf: $0) < longest }
        }

        let reported = obstacle.take()
        guard !overdue.isEmpty else { return }
        // All unreachable members are judged together. One by one, all of a zone but one would be removed.
        if let reason = reason(againstRemoving: unreachable) {
            let found = EvictionObstacle(members: cluster.names(of: overdue), reason: reason)
            obstacle = found
            if found != reported { effects.emit(.observe(.notEvicted(found))) }
        } else if let plan = try? cluster.plan(overdue.map { .remove($0) }, for: membership) {
            for member in overdue.compactMap({ membership[$0] }) {
                effects.emit(.observe(.evicted(member)))
            }
            cluster.durable.apply(plan)
            cluster.durable.write(into: &effects)
        }
    }

    /// Returns the longest limit of the members that can be reached, because a removal is final. If one is not known,
    /// it asks, and returns `nil`.
    private func longestLimit(at now: Instant, into effects: inout Effects<ControlEffect>) -> Int64? {
        let view = cluster.view
        let others = view.ring.members.filter { $0.effectiveState != .waiting }.map(\.id)
            .filter { $0 != view.own && view.isReachable($0) }
        let unknown = others.filter { limits[$0] == nil }
        for member in unknown { cluster.exchange(with: member, at: now, into: &effects) }
        return unknown.isEmpty ? others.compactMap { limits[$0] }.max() ?? 0 : nil
    }

    private func reason(againstRemoving members: [NodeID]) -> EvictionObstacle.Reason? {
        do throws(MembershipPlan.Failure) {
            let plan = try cluster.plan(members.map { .remove($0) }, for: cluster.membership)
            return .init(against: plan)
        } catch {
            return error == .wrongCount ? .tooMany : .fewerCopies
        }
    }
}
