import Coordinator
import Ring
import StateMachines

/// The other node that a shard's reads prefer for a moment, if they have a choice. The reads of one turn then share
/// one write to a socket, and one turn of that node.
///
/// The first read after that moment chooses the next partner by its key, so the load still spreads as the keys do.
struct ReadPartner {
    /// About the length of a turn, in nanoseconds.
    private static let duration: Int64 = 1_000_000

    private var member: MemberIndex = 0
    private var end: Instant = .zero

    /// Begins a read, which asks the partner if that is an owner of its key.
    mutating func begin(_ read: inout GetCoordination, under plan: ReplicaPlan, at now: Instant) -> GetStep {
        guard end <= now else { return read.begin(preferring: plan.position(of: member)) }
        let step: GetStep = read.begin()
        adopt(among: step.ask, under: plan, at: now)
        return step
    }

    /// Returns so many holders, including this node; `nil` if it is passed over, or too many others are.
    mutating func choose(_ count: Int, beside own: Int, under plan: ReplicaPlan, at now: Instant) -> PositionSet? {
        let passedOver: PositionSet = MemberRanking.passedOver(byReadOf: count, under: plan)
        let candidates: PositionSet = (plan.map.holders & plan.map.reachable) - passedOver
        guard candidates.contains(own), candidates.count >= count else { return nil }
        var chosen = PositionSet(own)
        if count > 1, now < end, let other = plan.position(of: member), (candidates & plan.map.owners).contains(other) {
            chosen.insert(other)
        }
        for position in candidates where chosen.count < count { chosen.insert(position) }
        if end <= now { adopt(among: chosen, under: plan, at: now) }
        return chosen
    }

    private mutating func adopt(among asked: PositionSet, under plan: ReplicaPlan, at now: Instant) {
        guard let other = (asked & plan.map.owners).first(where: { $0 != plan.ownPosition }) else { return }
        (member, end) = (plan.replicas[other], now.advanced(byNanoseconds: Self.duration))
    }
}
