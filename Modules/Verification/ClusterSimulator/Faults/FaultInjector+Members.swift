import NodeControl
import Ring
import SimulatedNode
import StateMachines
import Storage

extension FaultInjector {
    /// Lets a new node join through one of some hosts, or through any. Before it, `count` members join and are removed.
    mutating func join(
        _ world: World, through hosts: [Int]? = nil, replacing replaced: SimulatedHost? = nil,
        afterShortLived count: Int = 0
    ) {
        let settled = (hosts ?? world.running).filter { index in
            world.hosts[index].node.map { $0.exchange.membership[$0.id]?.state == .up } ?? false
        }
        guard world.hosts.count < hostLimit, !settled.isEmpty else { return }
        let seed = settled[Int(generator.below(UInt64(settled.count)))]
        guard var invitation = world.invitation(from: seed) else { return }
        world.marks.count(.join)
        world.report("host \(world.hosts.count) joins through host \(seed)")
        if world.network.blocked.contains(where: { $0 > 0 }) {
            world.marks.count(.joinWhilePartitioned)
        }
        addShortLivedMembers(count, to: &invitation.membership, in: world)
        let waits = options[.admit] > 0 && replaced == nil && generator.chance(1, in: 2)
        do throws(StorageFailure) {
            try world.add(joining: invitation, replacing: replaced?.id, waits: waits)
            if let replaced { supervise(departureOf: replaced, in: world) }
            // By chance, a disk would hardly ever fail during the short transfer.
            if options[.failedSync] > 0, generator.chance(1, in: 2), let host = world.hosts.last {
                disturbDisk(.failedSync, of: host, in: world)
            }
        } catch {
            // The disk failed before the node had an identity, so later starts will not find one.
            world.hosts.last?.failure = error
        }
    }

    private mutating func addShortLivedMembers(_ count: Int, to membership: inout Membership, in world: World) {
        // In reality these joins take long enough for all members to know each other.
        guard count > 0, world.hosts.allSatisfy({ $0.isGone || membership[$0.id] != nil }) else { return }
        world.report("\(count) members have joined and were removed")
        let expected = membership.records.count + count
        for _ in 0..<count {
            let id = NodeID(from: &generator)
            membership.enroll(
                Member(id: id, name: "", host: "gone", port: 1, holdings: .none(of: world.ring.partitions)))
            membership.apply(.remove(id))
        }
        if membership.records.count < expected { world.marks.count(.forgottenMembers) }
    }

    /// Lets a new node take the place of a member that is running.
    mutating func replace(_ world: World) {
        if let host = randomHostThatCanLeave(world) { join(world, replacing: host) }
    }

    mutating func changeWeight(_ world: World) {
        let host = randomMember(world)
        let weight = UInt32(draw(25...400))
        world.report("an operator sets the weight of host \(host.index) to \(weight)")
        world.marks.count(.weight)
        world.apply(.setWeight(host.id, weight), from: Int(generator.below(UInt64(world.hosts.count))))
    }

    mutating func changeZone(_ world: World) {
        let host = randomMember(world)
        let zone = "zone-\(generator.below(4))"
        world.report("an operator puts host \(host.index) into \(zone)")
        world.marks.count(.zone)
        world.apply(.setZone(host.id, zone), from: Int(generator.below(UInt64(world.hosts.count))))
    }

    private mutating func randomMember(_ world: World) -> SimulatedHost {
        // A clone has the identity of another host.
        let hosts = world.hosts.filter { !$0.isClone }
        return hosts[Int(generator.below(UInt64(hosts.count)))]
    }

    /// Has an operator admit a member that waits.
    mutating func admit(_ world: World) {
        let waiting = world.hosts.filter { $0.isWaiting && !$0.isGone }
        guard !waiting.isEmpty else { return }
        admit(waiting[Int(generator.below(UInt64(waiting.count)))], in: world)
    }

    /// Admits the member on a host. Repeats this until a node that does not lose data knows it, because it may be lost
    /// with the node that was asked.
    mutating func admit(_ host: SimulatedHost, in world: World) {
        guard !host.isGone else { return }
        host.isWaiting = false
        let safe = world.running.filter { $0 != lossyHost && $0 != host.index && !world.hosts[$0].isClone }
        if safe.contains(where: { world.hosts[$0].node?.exchange.membership[host.id]?.directive.isAdmitted ?? false }) {
            return world.marks.count(.admission)
        }
        world.report("an operator admits host \(host.index)")
        world.apply(.admit(host.id))
        world.after(2 * Self.second, .remedy(.admit(host: host.index)))
    }
}
