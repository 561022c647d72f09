import NodeControl
import Ring
import SimulatedNode
import StateMachines

/// A member that an operator has told to leave.
struct Departure {
    let member: NodeID
    let host: Int
    /// When the operator cancels the departure, if at all.
    var cancelledAt: Int64?
    /// Whether all members were seen to know that the member stays.
    var hasStayed = false
}

extension FaultInjector {
    /// Returns the hosts whose members own partitions, and were not told to leave.
    func stayingHosts(_ world: World) -> [SimulatedHost] {
        world.hosts.filter { host in
            !host.isGone && !host.isClone && !host.isWaiting && !departures.contains { $0.host == host.index }
        }
    }

    /// Whether a member may be told to leave. The departure of a node and of its clone cannot be told apart.
    func canLeave(_ host: SimulatedHost, in world: World) -> Bool {
        (host.index != lossyHost || options[.clone] == 0) && keepsSite(without: host, in: world)
    }

    /// Returns whether the site of a host, if it has one, keeps three members without it and the lossy host.
    func keepsSite(without host: SimulatedHost, in world: World) -> Bool {
        world.options.sites == nil
            || stayingHosts(world).count { $0.zone == host.zone && $0 !== host && $0.index != lossyHost } >= 3
    }

    /// Returns a host that can leave, so that more than N members remain.
    mutating func randomHostThatCanLeave(_ world: World) -> SimulatedHost? {
        let staying = stayingHosts(world)
        let candidates = staying.filter { canLeave($0, in: world) }
        guard staying.count > world.ring.replicas + 1, !candidates.isEmpty else { return nil }
        return candidates[Int(generator.below(UInt64(candidates.count)))]
    }

    /// Has an operator look after a member that was told to leave, unless one does already.
    mutating func supervise(departureOf host: SimulatedHost, in world: World) {
        guard !departures.contains(where: { $0.member == host.id }) else { return }
        departures.append(Departure(member: host.id, host: host.index, cancelledAt: nil))
        world.after(2 * Self.second, .remedy(.supervise(departing: host.id)))
    }

    /// Has an operator tell a member to leave.
    mutating func leave(_ world: World) {
        guard let host = randomHostThatCanLeave(world) else { return }
        let patience = draw(10 * Self.millisecond...60 * Self.second)
        let isCancelled = generator.chance(1, in: 3)
        world.report("an operator tells host \(host.index) to leave")
        departures.append(
            Departure(member: host.id, host: host.index, cancelledAt: isCancelled ? world.now + patience : nil))
        supervise(host.id, in: world)
        if isCancelled {
            world.after(patience, .remedy(.supervise(departing: host.id)))
        }
    }

    /// Repeats the operator's directive until a node that does not lose data knows it, because it may be lost with the
    /// node that received it. Switches the machine off once the member has left.
    mutating func supervise(_ member: NodeID, in world: World) {
        guard let index = departures.firstIndex(where: { $0.member == member }) else { return }
        let departure = departures[index]
        let host = world.hosts[departure.host]
        let isCancelled = departure.cancelledAt.map { $0 <= world.now } ?? false
        if host.id != member || host.isGone {
            // Its disk was lost, so it will be removed.
            departures.remove(at: index)
        } else if host.node?.hasLeft ?? false {
            departures.remove(at: index)
            world.report("host \(host.index) has left")
            world.marks.count(isCancelled ? .lateCancellation : .leave)
            // The operator needs some time, in which nothing may arrive that the others lack.
            world.after(draw(Self.millisecond...2 * Self.second), .remedy(.switchOff(member: member)))
        } else if isOver, host.isDamaged, !isCancelled {
            // It cannot hand over what it cannot read, and the others have restored the rest.
            departures.remove(at: index)
            removals.append(member)
            switchOff(host, in: world)
            remedy(.remove(member: member), in: world)
        } else {
            let wanted: Directive.Kind = isCancelled ? .none : .leave
            // In the end, the lossy host may be the only other one. Each repetition would end the rounds of reaping.
            let isLast = isOver && world.running.count == 2
            let records = world.running.filter { ($0 != lossyHost || isLast) && $0 != host.index }
                .compactMap { world.hosts[$0].node?.exchange.membership[member] }
            if !records.contains(where: { $0.directive.kind == wanted || $0.state == .left }) {
                if isCancelled { world.evidence.mayStay.insert(member) }
                world.apply(isCancelled ? .stay(member) : .leave(member), accepting: [.fewerZones])
            } else if isCancelled, !departure.hasStayed, records.allSatisfy({ $0.directive.kind == .none }) {
                departures[index].hasStayed = true
                world.marks.count(.cancelledLeave)
            }
            // The member may have left before it knew that it can stay, so the operator goes on looking.
            world.after(2 * Self.second, .remedy(.supervise(departing: member)))
        }
    }

    /// Cancels departures at the worst moment: the member has just left, and the others do not know that yet.
    mutating func cancelTooLate(in world: World) {
        for (index, departure) in departures.enumerated() where departure.cancelledAt ?? 0 > world.now {
            guard world.hosts[departure.host].node?.exchange.membership[departure.member]?.state == .left else {
                continue
            }
            departures[index].cancelledAt = world.now
            world.evidence.mayStay.insert(departure.member)
            world.apply(.stay(departure.member))
        }
    }

    /// Switches a machine off for good.
    mutating func switchOff(_ host: SimulatedHost, in world: World) {
        guard !host.isGone else { return }
        host.isGone = true
        world.end(host, by: .powerCut)
    }
}
