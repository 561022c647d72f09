import StateMachines

extension FaultInjector {
    mutating func injectOnPair(_ kind: FaultKind, in world: World) {
        let count = UInt64(world.hosts.count)
        let from = Int(generator.below(count))
        let to = Int(generator.below(count))
        guard from != to else { return }
        let pair = World.pair(from, to)
        switch kind {
        case .clogging:
            world.marks.count(.clogging)
            let time = draw(Self.millisecond...5 * Self.second)
            world.report("packets \(from)→\(to) are held back for \(Duration.nanoseconds(time))")
            world.network.cloggedUntil[pair] = max(world.network.cloggedUntil[pair], world.now + time)
        case .disconnection:
            breakLinks(of: pair, in: world, "break") { world.network.packetDelay() }
        default:
            world.marks.count(.halfOpen)
            breakLinks(of: pair, in: world, "are half open") { Connections.keepaliveTime }
        }
    }

    /// Breaks the connection of one lane from one host to another, or those of all lanes.
    private mutating func breakLinks(
        of pair: Int, in world: World, _ what: String, noticedAfter delay: () -> Int64
    ) {
        let (from, to) = (pair / World.pairStride, pair % World.pairStride)
        guard generator.chance(1, in: 2) else {
            world.report("the connections \(from)→\(to) \(what)")
            world.connections.breakLinks(of: pair, noticedAfter: delay)
            return
        }
        let lane = Int(generator.below(UInt64(world.connections.laneCount)))
        world.report("the connections \(from)→\(to) in lane \(lane) \(what)")
        world.connections.breakLink(world.connections.link(pair, lane: lane), noticedAfter: delay())
    }

    /// Holds back everything that a host sends or receives over control lanes.
    mutating func stallControl(_ world: World) {
        guard let host = randomRunningHost(world) else { return }
        world.marks.count(.stalledControl)
        let time = draw(Self.second...30 * Self.second)
        let others = (0..<World.hostLimit).filter { $0 != host.index }
        let pairs = others.flatMap { [World.pair(host.index, $0), World.pair($0, host.index)] }
        world.report("the control lanes of host \(host.index) stall for \(Duration.nanoseconds(time))")
        world.network.stallControl(of: pairs)
        world.after(time, .remedy(.resumeControl(pairs)))
    }

    /// Blocks datagrams but not connections, like a firewall that allows only TCP.
    mutating func blockDatagrams(_ world: World) {
        world.marks.count(.blockedDatagrams)
        let time = draw(10 * Self.second...max(requestedLength, 20 * Self.second))
        let victim = generator.chance(1, in: 2) ? Int(generator.below(UInt64(world.hosts.count))) : nil
        let isOneWay = generator.chance(1, in: 3)
        var pairs: [Int] = []
        for from in 0..<World.hostLimit {
            for to in 0..<World.hostLimit where from != to {
                if victim == nil || to == victim || from == victim && !isOneWay {
                    pairs.append(World.pair(from, to))
                }
            }
        }
        let whose = victim.map { isOneWay ? "to host \($0)" : "to and from host \($0)" } ?? "between all hosts"
        world.report("datagrams \(whose) are blocked for \(Duration.nanoseconds(time))")
        world.network.blockDatagrams(pairs)
        world.after(time, .remedy(.unblockDatagrams(pairs)))
    }

    /// Partitions the network for longer than gossip remembers dead members, at most once in a run.
    mutating func partitionForLong(_ world: World) {
        guard !hasLongPartition else { return }
        hasLongPartition = true
        world.marks.count(.longPartition)
        let time = draw(60 * Self.second...7200 * Self.second)
        length += time
        partition(world, for: time)
    }

    /// Partitions the network for some days, and extends the run by them. Returns their length in nanoseconds.
    mutating func partition(_ world: World, days: Int) -> Int64 {
        let time = Int64(days) * 86_400 * Self.second
        beginDraws(0xda75, 0)
        world.marks.count(.partitionOfDays)
        length += time
        partition(world, for: time)
        return time
    }

    /// Partitions the network.
    mutating func partition(_ world: World, for time: Int64) {
        let count = world.hosts.count
        guard count > 1 else { return }
        var side = [Int](repeating: 0, count: count)
        var bridge: Int?
        switch generator.below(world.options.sites == nil ? 4 : 8) {
        case 4...:
            let site: Int? = world.hosts[Int(generator.below(UInt64(count)))].zone
            side = world.hosts.map { $0.zone == site ? 1 : 0 }
        case 0:
            side[Int(generator.below(UInt64(count)))] = 1
        case 1:
            // Up to half of them, because a host can be drawn twice.
            for _ in 0..<count / 2 {
                side[Int(generator.below(UInt64(count)))] = 1
            }
        case 2:
            for index in 0..<count {
                side[index] = Int(generator.below(3))
            }
        default:
            world.marks.count(.bridge)
            bridge = Int(generator.below(UInt64(count)))
            for index in 0..<count {
                side[index] = index % 2
            }
        }
        let isOneWay = generator.chance(1, in: 3)
        world.marks.count(isOneWay ? .oneWayPartition : .partition)
        var pairs: [Int] = []
        for from in 0..<count where from != bridge {
            for to in 0..<count where to != bridge && side[from] != side[to] {
                if !isOneWay || side[from] < side[to] {
                    pairs.append(World.pair(from, to))
                }
            }
        }
        world.network.block(pairs)
        let names = pairs.map { "\($0 / World.pairStride)→\($0 % World.pairStride)" }.joined(separator: " ")
        world.report("a partition of \(Duration.nanoseconds(time)) blocks \(names)")
        world.after(time, .remedy(.unblock(pairs)))
    }
}
