import NodeControl
import NodeRequests
import Ring
import SimulatedNode
import StateMachines

/// Operators who do not know of each other.
extension FaultInjector {
    mutating func letOperatorsCompete(_ world: World) {
        switch generator.below(4) {
        case 0: leaveOnBothSides(world)
        case 1: replaceOnBothSides(world)
        case 2: commitTogether(world)
        default: commitLate(world)
        }
    }

    /// Applies two plans at one node, the second while the first is being written. Neither outdates the other, because
    /// they confirm the weights that members have.
    private mutating func commitTogether(_ world: World) {
        guard let host = randomRunningHost(world) else { return }
        for member in host.node?.view.ring.members.prefix(2) ?? [] {
            guard let plan = try? host.node?.plan([.setWeight(member.id, member.effectiveWeight)]) else { continue }
            world.commit(PlanCommit(plan.token), at: host)
        }
    }

    private mutating func leaveOnBothSides(_ world: World) {
        let candidates = stayingHosts(world).filter { canLeave($0, in: world) }
        for side in split(world) {
            let hosts = candidates.filter { side.contains($0.index) }
            for host in commitMost(of: hosts, on: side, in: world, MembershipChange.leave) {
                world.report("an operator tells host \(host.index) to leave")
                supervise(departureOf: host, in: world)
            }
        }
    }

    private mutating func replaceOnBothSides(_ world: World) {
        guard world.hosts.count + 2 <= hostLimit, let replaced = randomHostThatCanLeave(world) else { return }
        for side in split(world) {
            join(world, through: side, replacing: replaced)
        }
    }

    /// Plans a change now, and applies it later at any node. The operator accepts no risk.
    private mutating func commitLate(_ world: World) {
        guard let node = randomRunningHost(world)?.node, let host = randomRunningHost(world) else { return }
        let change: MembershipChange =
            generator.chance(1, in: 2) ? .setZone(node.id, "zone-0") : .setWeight(node.id, UInt32(draw(25...400)))
        let balances: Bool = node.id.low.isMultiple(of: 2) && !node.exchange.membership.choosesBalancedTables
        guard let plan = balances ? node.planForTables : try? node.plan([change]) else { return }
        world.after(draw(100 * Self.millisecond...20 * Self.second), .remedy(.commit(plan.token, host: host.index)))
    }

    mutating func removeOnBothSides(_ world: World) {
        let staying = stayingHosts(world)
        guard disksLost == 0, departures.isEmpty, staying.count > world.ring.replicas + 1 else { return }
        let sides = split(world)
        for (side, other) in zip(sides, sides.reversed()) {
            // If both sides remove all members of the other, the two never meet again.
            let hosts = staying.filter { other.contains($0.index) }.dropFirst()
            for host in commitMost(of: Array(hosts), on: side, in: world, MembershipChange.remove) {
                world.report("an operator removes host \(host.index), which is cut off")
                noteRemovalOfRunningMember()
            }
        }
    }

    /// Applies a change to as many of the hosts as is possible without a risk, at a node of one side. Returns these.
    private func commitMost(
        of hosts: [SimulatedHost], on side: [Int], in world: World, _ change: (NodeID) -> MembershipChange
    ) -> ArraySlice<SimulatedHost> {
        guard let index = side.first(where: { world.hosts[$0].node != nil }) else { return [] }
        for last in hosts.indices.reversed() {
            guard let plan = try? world.hosts[index].node?.plan(hosts[...last].map { change($0.id) }),
                plan.risks.isEmpty
            else { continue }
            world.commit(PlanCommit(plan.token), at: world.hosts[index])
            return hosts[...last]
        }
        return []
    }

    /// Partitions the network into two halves for 1 s to 30 s, and returns them.
    private mutating func split(_ world: World) -> [[Int]] {
        var others = world.hosts.indices.filter { !world.hosts[$0].isGone }
        let half = (0..<others.count / 2).map { _ in others.remove(at: Int(generator.below(UInt64(others.count)))) }
        let pairs = half.flatMap { from in others.flatMap { [World.pair(from, $0), World.pair($0, from)] } }
        let time = draw(Self.second...30 * Self.second)
        world.report("a partition of \(Duration.nanoseconds(time)) separates \(half) from \(others)")
        world.network.block(pairs)
        world.after(time, .remedy(.unblock(pairs)))
        return [half, others]
    }
}
