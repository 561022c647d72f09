import Gossip
import NodeControl
import Ring
import StateMachines
import Storage
import VirtualDisk

extension FaultInjector {
    /// Ends a fault, or does what an operator would do about it.
    mutating func remedy(_ remedy: Remedy, in world: World) {
        switch remedy {
        case .unblock(let pairs):
            if !isOver {
                world.report("a partition ends")
                world.network.unblock(pairs)
            }
        case .unblockDatagrams(let pairs):
            if !isOver {
                world.report("datagrams pass again")
                world.network.unblockDatagrams(pairs)
            }
        case .resumeControl(let pairs):
            if !isOver {
                world.report("stalled control lanes resume")
                world.network.resumeControl(of: pairs)
            }
        case .start(let index, let life):
            guard world.hosts[index].life == life, !world.hosts[index].isGone else { return }
            beginDraws(for: world.hosts[index])
            restart(world.hosts[index], in: world)
        case .replaceDisk:
            replaceBadDisk(in: world)
        case .speedUp(let index):
            world.hosts[index].eventCost = 0
        case .repairDisk(let index):
            world.report("the disk of host \(index) works again")
            world.hosts[index].repairDisk()
        case .stopFailed(let index, let life):
            guard world.hosts[index].life == life, world.hosts[index].node != nil, world.hosts[index].failure != nil
            else { return }
            world.end(world.hosts[index], by: .kill)
        case .remove(let member):
            guard removals.contains(member) else { return }
            // Wait until a node that does not lose data knows of the removal.
            let safe = world.running.filter { $0 != lossyHost && !world.hosts[$0].isClone }
            if safe.contains(where: { world.knowsRemoval(of: member, at: $0) }) {
                world.marks.count(.removal)
                removals.removeAll { $0 == member }
            } else {
                world.report("an operator removes \(member.description.prefix(8))")
                // The directive may be lost with the node that received it, so the operator checks again.
                world.apply(.remove(member))
                world.after(2 * Self.second, .remedy(remedy))
            }
        case .commit(let token, let index):
            if !isOver { world.commit(PlanCommit(token), at: world.hosts[index]) }
        case .admit(let index):
            admit(world.hosts[index], in: world)
        case .switchOff(let member):
            if let host = world.hosts.first(where: { $0.id == member }) { switchOff(host, in: world) }
        case .supervise(let member):
            supervise(member, in: world)
        case .restore(let index):
            restore(backup: index, in: world)
        case .endClone(let index):
            endClone(world.hosts[index], in: world)
        }
    }

    /// Schedules the restart of a host after its process has ended for any reason.
    mutating func scheduleRestart(of host: SimulatedHost, in world: World) {
        guard !host.isGone else { return }
        beginDraws(for: host)
        let wait = isOver ? Self.second : draw(50 * Self.millisecond...30 * Self.second)
        world.after(wait, .remedy(.start(host: host.index, life: host.life)))
    }

    /// Starts a host, or schedules another attempt if its disk fails.
    private mutating func restart(_ host: SimulatedHost, in world: World) {
        do throws(StorageFailure) {
            try world.start(host)
            superviseBadDisk(in: world)
            refuseIfRemoved(host, in: world)
        } catch {
            world.marks.count(.failedStart)
            world.report("host \(host.index) does not start: \(error)")
            host.failure = error
            host.fileSystem.endProcess()
            if host.index == lossyHost, hasLostDisk, host.diskFaults.isQuiet {
                // No node can start from what is left on this disk.
                replaceDisk(of: host, in: world)
            } else {
                world.after(Self.second, .remedy(.start(host: host.index, life: host.life)))
            }
        }
    }

    /// Ends all faults. What was lost stays lost.
    mutating func end(in world: World) {
        isOver = true
        world.report("all faults end")
        world.network.conditions = NetworkConditions()
        world.overloadedUntil = 0
        world.network.unblockAll()
        world.network.blockedDatagrams = world.network.blockedDatagrams.map { _ in 0 }
        world.network.resumeAllControl()
        for host in world.hosts where host.isClone {
            endClone(host, in: world)
        }
        endIsolatedNodes(in: world)
        for host in world.hosts where !host.isGone {
            host.repairDisk()
            host.eventCost = 0
            host.effectsUntilCrash = nil
            if host.busyUntil > world.now {
                host.busyUntil = world.now
                world.wake(index: host.index)
            }
            if host.node == nil {
                world.after(0, .remedy(.start(host: host.index, life: host.life)))
            } else if host.failure != nil {
                // A node whose store has failed must be restarted.
                world.after(0, .remedy(.stopFailed(host: host.index, life: host.life)))
            }
        }
        // A pause that would have lasted longer ends here: let the other hosts notice its broken connections earlier.
        for link in world.connections.links.indices where world.connections.links[link].state == .dead {
            world.after(
                Connections.keepaliveTime,
                .notice(link: Int32(link), version: world.connections.links[link].version))
        }
        for member in removals {
            world.after(Self.second, .remedy(.remove(member: member)))
        }
        if isBadDiskGivenUp {
            world.after(2 * Self.second, .remedy(.replaceDisk))
        }
    }
}
