import Gossip
import RPCFraming
import Ring
import SimulatedNode
import StateMachines
import Testing
import VirtualTime

@testable import ClusterSimulator

/// Connections between hosts do not lose, duplicate or reorder frames, but they can break.
@Suite struct LinkTests {
    /// Creates two hosts. The second one knows the address of the first.
    private static func world() throws -> World {
        let world = World(options: WorldOptions(ring: try #require(RingConfiguration(partitions: 16))), seed: 7)
        try world.add(joining: nil)
        try world.add(joining: world.invitation(from: 0))
        // Drop the events of the start.
        while world.schedule.popFirst(until: .max) != nil {}
        return world
    }

    private static func frame(_ number: Int) -> Frame {
        Frame(header: FrameHeader(kind: .replica, requestID: UInt64(number)), payload: ByteBuffer())
    }

    private static func send(_ world: World, _ numbers: Range<Int>) {
        for number in numbers {
            world.connections.ask(frame(number), of: world.hosts[0].id, lane: 0, from: world.hosts[1])
        }
    }

    /// Returns the numbers of the requests that arrive, in order. Connections that are lost are not opened again.
    private static func arrivals(_ world: World) -> [UInt64] {
        var result: [UInt64] = []
        while let next = world.schedule.popFirst(until: .max) {
            world.now = max(world.now, next.time)
            guard case .cluster(let event) = next.event else { continue }
            switch event {
            case .frame(.node(.asked(let frame, _, _)), _, _, let link, let version)
            where world.connections.links[Int(link)].version == version:
                result.append(frame.requestID)
            case .notice(let link, let version):
                world.connections.notice(link: Int(link), version: version)
            default:
                break
            }
        }
        return result
    }

    @Test func `frames in a lane arrive in order, however long each takes`() throws {
        let world = try Self.world()
        world.network.conditions.delay = .max
        world.network.conditions.duplication = .max
        world.network.conditions.packetLoss = .max
        world.network.conditions.reordering = .max
        Self.send(world, 0..<100)
        #expect(Self.arrivals(world) == (0..<100).map { UInt64($0) })
    }

    @Test func `a broken connection loses everything in flight and everything sent until the loss is noticed`() throws {
        let world = try Self.world()
        Self.send(world, 0..<5)
        world.connections.breakLink(
            world.connections.link(World.pair(1, 0), lane: 0), noticedAfter: Connections.keepaliveTime)
        Self.send(world, 5..<10)
        #expect(Self.arrivals(world).isEmpty)
        #expect(world.connections.links[world.connections.link(World.pair(1, 0), lane: 0)].state == .closed)
        #expect(world.now >= Connections.keepaliveTime)
    }

    @Test func `frames that are sent during a partition arrive after it`() throws {
        let world = try Self.world()
        Self.send(world, 0..<3)
        world.network.block([World.pair(1, 0)])
        Self.send(world, 3..<6)
        world.network.unblock([World.pair(1, 0)])
        Self.send(world, 6..<9)
        #expect(Self.arrivals(world) == (0..<9).map { UInt64($0) })
    }

    @Test func `a partition that is longer than the keepalive time breaks the connection`() throws {
        let world = try Self.world()
        Self.send(world, 0..<1)
        world.network.block([World.pair(0, 1)])
        _ = Self.arrivals(world)
        #expect(world.connections.links[world.connections.link(World.pair(1, 0), lane: 0)].state == .closed)
        #expect(world.now >= Connections.keepaliveTime)
    }

    @Test
    func `a request to an address that another host has taken over gets no response`()
        throws
    {
        let world = try Self.world()
        let (first, second) = (world.hosts[0], world.hosts[1])
        Self.send(world, 0..<1)
        #expect(Self.arrivals(world) == [0])
        world.end(first, by: .kill)
        // A third host takes over the address of the first, which starts at another one.
        try world.add(joining: nil)
        world.end(world.hosts[2], by: .kill)
        world.move([(first, 1000), (world.hosts[2], 1)])
        try world.start(first)
        try world.start(world.hosts[2])
        while world.schedule.popFirst(until: .max) != nil {}
        world.connections.links[world.connections.link(World.pair(1, 0), lane: 0)].state = .idle
        Self.send(world, 1..<2)
        #expect(Self.arrivals(world).isEmpty)
        #expect(world.connections.links[world.connections.link(World.pair(1, 0), lane: 0)].state == .closed)
        #expect(world.directory.hostOfPort[second.address.port] == 1)
    }

    @Test(arguments: [false, true])
    func `a new connection does not wait for the late frames of the one before it`(isAnswer: Bool) {
        var link = Link()
        #expect(link.arrive(isAnswer: isAnswer, earliest: 10, lateness: 500) == 510)
        #expect(link.arrive(isAnswer: isAnswer, earliest: 20, lateness: 0) == 511)
        link.end(as: .idle)
        #expect(link.arrive(isAnswer: isAnswer, earliest: 30, lateness: 0) == 30)
    }
}
