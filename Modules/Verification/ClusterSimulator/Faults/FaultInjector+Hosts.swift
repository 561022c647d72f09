import StateMachines
import Storage
import VirtualDisk

extension FaultInjector {
    /// Ends a process, or all of them. The event loop schedules the restart.
    mutating func crash(_ kind: FaultKind, in world: World) {
        guard kind != .massRestart else {
            world.marks.count(.massRestart)
            for host in world.hosts where host.node != nil {
                world.end(host, by: .powerCut)
            }
            return
        }
        guard let host = randomRunningHost(world) else { return }
        host.isCrashPowerCut = kind == .powerCut
        switch generator.below(kind == .powerCut ? 3 : 2) {
        case 0:
            world.end(host, by: kind == .powerCut ? .powerCut : .kill)
        case 1:
            // During the effects of one of the next events.
            host.effectsUntilCrash = Int(generator.below(40))
        default:
            // During one of the next commits.
            let calls = Int(generator.below(12))
            host.diskFaults.change { $0.callsUntilPowerCut = calls }
        }
    }

    mutating func disturb(_ kind: FaultKind, in world: World) {
        guard kind != .clock else { return setClock(in: world) }
        guard let host = randomRunningHost(world) else { return }
        switch kind {
        case .pause:
            world.marks.count(.pause)
            pause(host, for: draw(Self.millisecond...max(requestedLength / 3, Self.second)), in: world)
        default:
            world.marks.count(.slowHost)
            host.eventCost = draw(50_000...20 * Self.millisecond)
            world.report("host \(host.index) takes \(Duration.nanoseconds(host.eventCost)) for each event")
            world.after(draw(Self.second...30 * Self.second), .remedy(.speedUp(host: host.index)))
        }
    }

    /// Changes the wall clock of a host. It is the same host each time: if most clocks were wrong, no node could know
    /// the right time.
    private mutating func setClock(in world: World) {
        world.marks.count(.clockJump)
        let host = world.hosts[(lossyHost + 1) % min(initialHosts, world.hosts.count)]
        // Fewer members could leave those clocks a majority.
        if let skew = world.options.sites?.skew, !mayRemoveRunningMembers {
            return setClocks(ofSiteOf: host, to: generator.chance(1, in: 3) ? 0 : skew, in: world)
        }
        let (hour, day): (Int64, Int64) = (3_600_000, 86_400_000)
        switch generator.below(4) {
        case 0: host.wallSkew = 0
        case 1: host.wallSkew = generator.chance(1, in: 2) ? day : -day
        default: host.wallSkew = Int64(generator.below(UInt64(2 * hour))) - hour
        }
        host.wallDrift = Int64(generator.below(2001)) - 1000
        // Drawn after the others, so that those stay the same for each seed.
        if generator.chance(1, in: 3) {
            host.wallSkew = Int64(generator.below(UInt64(2 * day))) - day
        }
        if generator.chance(1, in: 6) {
            world.marks.count(.clockJumpOfAYear)
            host.wallSkew = generator.chance(1, in: 2) ? 365 * day : -365 * day
        }
        world.report("the wall clock of host \(host.index) is \(host.wallSkew) ms ahead")
        guard generator.chance(1, in: 4) else { return }
        // The nodes start again at different times, so some have the wrong clock and too few others to outvote it.
        for host in world.hosts { world.end(host, by: .kill) }
    }

    /// Changes the wall clocks of three hosts of one site, which can be half of all.
    private mutating func setClocks(ofSiteOf host: SimulatedHost, to skew: Int64, in world: World) {
        let site: [SimulatedHost] = Array(world.hosts.filter { $0.zone == host.zone }.prefix(3))
        for host in site { host.wallSkew = skew }
        world.report("the wall clocks of the hosts \(site.map(\.index)) are \(skew) ms ahead")
        guard generator.chance(1, in: 4) else { return }
        for host in generator.chance(1, in: 2) ? site : world.hosts { world.end(host, by: .kill) }
    }

    private func pause(_ host: SimulatedHost, for time: Int64, in world: World) {
        world.report("host \(host.index) is paused for \(Duration.nanoseconds(time))")
        host.busyUntil = max(host.busyUntil, world.now + time)
        guard time > Connections.keepaliveTime else { return }
        world.marks.count(.silentPause)
        for other in world.hosts where other.index != host.index {
            for link in world.connections.links(of: World.pair(other.index, host.index))
            where world.connections.links[link].state == .open {
                let notice = ClusterEvent.notice(
                    link: Int32(link), version: world.connections.links[link].version)
                world.after(Connections.keepaliveTime, notice)
            }
            // The other hosts will have closed their connections when the process resumes.
            world.connections.breakLinks(of: World.pair(host.index, other.index)) { time }
        }
    }

    /// Pauses a process for longer than any peer waits for it, at most once in a run.
    mutating func pauseForLong(_ world: World) {
        guard !hasLongPause, let host = randomRunningHost(world) else { return }
        hasLongPause = true
        world.marks.count(.pauseOfMinutes)
        let time = draw(60 * Self.second...600 * Self.second)
        length += time
        pause(host, for: time, in: world)
    }

    /// Makes clients send ten times as many requests for a while.
    mutating func overload(_ world: World) {
        world.marks.count(.overload)
        let time = draw(Self.second...10 * Self.second)
        world.report("clients send ten times as many requests for \(Duration.nanoseconds(time))")
        world.overloadedUntil = max(world.overloadedUntil, world.now + time)
    }

    /// Lets the disk of a host, or of any, fail for a while.
    mutating func disturbDisk(_ kind: FaultKind, of chosen: SimulatedHost? = nil, in world: World) {
        guard let host = chosen ?? randomRunningHost(world) else { return }
        var time = draw(100 * Self.millisecond...10 * Self.second)
        switch kind {
        case .slowDisk:
            world.marks.count(.slowDisk)
            host.commitFactor = draw(2...1000)
            time = draw(Self.second...30 * Self.second)
            if generator.chance(1, in: 3) {
                world.report("the disk of host \(host.index) hangs")
                host.isDiskStuck = true
            }
            if generator.chance(1, in: 4) { disturbDisk(kind, in: world) }
        case .diskError:
            world.marks.count(.diskError)
            let rarity = UInt64(draw(1...100))
            host.diskFaults.change { $0.failing = rarity }
        case .failedSync:
            world.marks.count(.failedSync)
            let rarity = UInt64(draw(1...20))
            host.diskFaults.change { $0.failingSync = rarity }
        case .failedRead:
            world.marks.count(.failedRead)
            host.diskFaults.change { $0.refusesReads = true }
            time = draw(Self.second...30 * Self.second)
        default:
            world.marks.count(.fullDisk)
            host.diskFaults.change { $0.isFull = true }
            time = draw(100 * Self.millisecond...20 * Self.second)
        }
        world.report("\(kind) on host \(host.index) for \(Duration.nanoseconds(time))")
        world.after(time, .remedy(.repairDisk(host: host.index)))
        // An operator restarts a node whose store has become read-only.
        let patience = time + draw(Self.second...20 * Self.second)
        world.after(patience, .remedy(.stopFailed(host: host.index, life: host.life)))
        // Drawn after the others, so that those stay the same for each seed.
        if kind == .fullDisk, generator.chance(2, in: 3) {
            fillNearly(host, in: world)
        }
        guard kind == .fullDisk, chosen == nil, world.options.sites != nil, generator.chance(1, in: 2) else { return }
        for other in world.hosts where other.zone == host.zone && other !== host && other.node != nil {
            disturbDisk(kind, of: other, in: world)
        }
    }

    /// Leaves little space on a disk: between 5/8 of the reserve and twice the reserve. Deletes and compaction still
    /// work.
    private mutating func fillNearly(_ host: SimulatedHost, in world: World) {
        let reserve = Int64(World.diskReserve)
        let free = Int(draw(reserve * 5 / 8...reserve * 2))
        world.marks.count(.crowdedDisk)
        world.report("the disk of host \(host.index) has \(free) bytes left")
        host.diskFaults.change { state in
            state.isFull = false
            state.isNearlyFull = true
        }
        host.fileSystem.setCapacity(host.fileSystem.usedBytes + free)
    }
}
