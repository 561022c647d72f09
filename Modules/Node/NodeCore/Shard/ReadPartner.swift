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
        read.passOver(plan.passedOver)
        guard end <= now else { return read.begin(preferring: plan.position(of: member)) }
        let step: GetStep = read.begin()
        if let other = (step.ask & plan.map.owners).first(where: { $0 != plan.ownPosition }) {
            (member, end) = (plan.replicas[other], now.advanced(byNanoseconds: Self.duration))
        }
        return step
    }
}
