import Gossip
import SimulatedNode
import StateMachines
import VirtualTime

/// Datagrams, delays, and pairs of hosts that are blocked.
final class Network {
    var conditions = NetworkConditions()
    /// The number of faults that block each directed pair.
    private(set) var blocked: [UInt8]
    /// The number of faults that block the datagrams of each directed pair, but not its connections.
    var blockedDatagrams: [UInt8]
    /// Until when the packets of each directed pair are held back.
    var cloggedUntil: [Int64]
    /// The number of faults that hold back the control lane of each directed pair, requests and responses.
    private(set) var stalledControl: [UInt8]
    /// The nanoseconds that each packet to or from a host takes in addition, by its index.
    var remoteness: [Int64]
    /// The nanoseconds that the packets of each directed pair take in addition.
    var delays: [Int64]
    /// The directed pairs whose first host cannot connect to the second.
    private(set) var refused: [Int] = []
    private unowned let world: World

    init(in world: World) {
        self.world = world
        let none = [UInt8](repeating: 0, count: world.pairCount)
        (blocked, blockedDatagrams, stalledControl) = (none, none, none)
        cloggedUntil = none.map(Int64.init)
        delays = none.map(Int64.init)
        remoteness = world.options.remoteness
    }

    /// The maximum delay of the heavy tail, in nanoseconds.
    private static let delayLimit: Double = 10e9

    /// Draws how long a packet takes, in nanoseconds.
    func packetDelay() -> Int64 {
        var delay = world.options.packetDelay.least + Int64(world.generator.below(world.options.packetDelay.spread))
        if conditions.delay > 0, world.generator.next() < conditions.delay {
            // A Pareto distribution with α = 1 from one millisecond: one in a thousand takes more than a second.
            let unit = max(world.generator.unit(), 1e-9)
            delay += Int64(min(1e6 / unit, Self.delayLimit))
            world.marks.count(.longDelay)
        }
        return delay
    }

    /// Returns when a packet that is sent now arrives.
    func arrival(_ pair: Int) -> Int64 {
        max(world.now, cloggedUntil[pair]) + packetDelay() + distance(pair) + delays[pair]
    }

    private func distance(_ pair: Int) -> Int64 {
        guard !remoteness.isEmpty else { return 0 }
        return [pair / World.pairStride, pair % World.pairStride].filter(remoteness.indices.contains)
            .map { remoteness[$0] }.max() ?? 0
    }

    /// Sends a datagram to the host that has the address.
    func send(_ bytes: ByteBuffer, from host: SimulatedHost, to address: GossipAddress) {
        guard let index = world.directory.hostOfPort[address.port], index != host.index else { return }
        let pair = World.pair(host.index, index)
        guard blocked[pair] == 0, blockedDatagrams[pair] == 0 else { return }
        if conditions.packetLoss > 0, world.generator.next() < conditions.packetLoss {
            world.marks.count(.lostDatagram)
            return
        }
        var bytes = bytes
        if conditions.corruption > 0, world.generator.next() < conditions.corruption {
            // The checksum of UDP finds flipped bits, but the decoder has to reject truncated datagrams.
            bytes.moveWriterIndex(to: Int(world.generator.below(UInt64(bytes.writerIndex))))
            world.marks.count(.corruptDatagram)
        }
        deliver(bytes, from: host, to: index, pair)
        if conditions.duplication > 0, world.generator.next() < conditions.duplication {
            world.marks.count(.duplicateDatagram)
            deliver(bytes, from: host, to: index, pair)
        }
        if conditions.replay > 0, world.generator.next() < conditions.replay {
            let event = NodeEvent.datagram(bytes, from: host.address)
            world.after(world.generator.logUniform(1_000_000_000...60_000_000_000), .replay(event, port: address.port))
            misdirect(bytes, from: host, to: index)
        }
    }

    /// Replays a datagram as an eavesdropper can: a seal covers neither its source address nor its recipient.
    /// The copy may overtake the original.
    private func misdirect(_ bytes: ByteBuffer, from host: SimulatedHost, to index: Int) {
        // A generator of its own leaves the other draws of the run as they are.
        var copy = world.generator
        var generator = SeededGenerator(seed: ~copy.next())
        func anyHost() -> SimulatedHost { world.hosts[Int(generator.below(UInt64(world.hosts.count)))] }
        let stranger = GossipAddress(host: host.address.host, port: .max)
        let source = [host.address, anyHost().address, stranger][Int(generator.below(3))] ?? host.address
        let recipient = generator.chance(1, in: 2) ? world.hosts[index] : anyHost()
        let event = ClusterEvent.replay(.datagram(bytes, from: source), port: recipient.address.port)
        world.after(generator.logUniform(10_000...60_000_000_000), event)
    }

    /// Delivers an old datagram again, to the host that has the address now.
    func replay(_ event: consuming NodeEvent, at port: UInt16) {
        guard conditions.replay > 0, let index = world.directory.hostOfPort[port] else { return }
        world.marks.count(.replayedDatagram)
        world.deliver(.node(event), to: world.hosts[index], life: world.hosts[index].life)
    }

    private func deliver(_ bytes: ByteBuffer, from host: SimulatedHost, to index: Int, _ pair: Int) {
        var time = arrival(pair)
        if conditions.reordering > 0, world.generator.next() < conditions.reordering {
            time += Int64(world.generator.below(100_000_000))
        }
        let event = NodeEvent.datagram(bytes, from: host.address)
        world.insert(.host(.node(event), host: Int32(index), life: world.hosts[index].life), at: time)
    }

    // MARK: - Pairs

    /// Whether a fault blocks packets between two hosts, in either direction.
    func isBlocked(_ pair: Int) -> Bool {
        blocked[pair] > 0 || blocked[World.pair(pair % World.pairStride, pair / World.pairStride)] > 0
    }

    /// Blocks all packets of these directed pairs, until they are unblocked as often.
    func block(_ pairs: [Int]) {
        for pair in pairs {
            blocked[pair] += 1
            let (from, to) = (pair / World.pairStride, pair % World.pairStride)
            // If one direction is silent, both ends notice it.
            for pair in [pair, World.pair(to, from)] { world.connections.fallSilent(pair) }
        }
    }

    func unblock(_ pairs: [Int]) {
        for pair in pairs where blocked[pair] > 0 {
            blocked[pair] -= 1
            guard blocked[pair] == 0 else { continue }
            world.connections.release(pair)
        }
    }

    /// Ends and refuses the connections that one host opens to another, as a firewall can. Those of the other stay.
    func refuseConnections(of pair: Int) {
        refused.append(pair)
        world.connections.openAll()
        world.connections.breakLinks(of: pair) { packetDelay() }
    }

    /// Unblocks all pairs, and releases all packets that are held back.
    func unblockAll() {
        refused = []
        for from in world.hosts.indices {
            for to in world.hosts.indices where blocked[World.pair(from, to)] > 0 {
                blocked[World.pair(from, to)] = 1
                unblock([World.pair(from, to)])
            }
        }
        cloggedUntil = cloggedUntil.map { min($0, world.now) }
    }

    /// Blocks the datagrams of these directed pairs, until they are unblocked as often.
    func blockDatagrams(_ pairs: [Int]) {
        for pair in pairs {
            blockedDatagrams[pair] += 1
        }
    }

    /// Ends a call of ``blockDatagrams(_:)``.
    func unblockDatagrams(_ pairs: [Int]) {
        for pair in pairs where blockedDatagrams[pair] > 0 {
            blockedDatagrams[pair] -= 1
        }
    }

    /// Holds back the control lanes between these directed pairs, until they are resumed as often.
    func stallControl(of pairs: [Int]) {
        for pair in pairs {
            stalledControl[pair] += 1
        }
    }

    /// Ends a call of ``stallControl(of:)``. The frames that were held back go first.
    func resumeControl(of pairs: [Int]) {
        for pair in pairs where stalledControl[pair] > 0 {
            stalledControl[pair] -= 1
            guard stalledControl[pair] == 0 else { continue }
            world.connections.releaseControl(of: pair)
        }
    }

    /// Resumes all control lanes.
    func resumeAllControl() {
        for pair in stalledControl.indices where stalledControl[pair] > 0 {
            stalledControl[pair] = 1
            resumeControl(of: [pair])
        }
    }
}
