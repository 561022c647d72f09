import ClusterClient
import ClusterMessages
import Hashing
import Ring
import StateMachines
import Testing

@Suite struct RouterTests {
    private let seed = Destination(Endpoint(host: "seed"))
    private let table = RoutingTable(ring(of: addresses(3)))
    private var router = Router(
        given: [Endpoint(host: "seed")], silenceLimit: .milliseconds(100), refreshInterval: .seconds(1))

    /// The replicas of `key`, in order.
    private var replicas: [Destination] {
        table.replicas(of: key).map { Destination(table.nodes[Int($0)].endpoint, member: table.nodes[Int($0)].id) }
    }

    private func route(at milliseconds: Int) -> [Destination] {
        router.route(to: .replicas(of: key), at: instant(milliseconds))
    }

    @discardableResult
    private mutating func probe(at milliseconds: Int, answered: Bool = true) -> [Destination] {
        let probed = router.beginProbes(at: instant(milliseconds))
        for node in probed { router.endProbe(of: node, isAnswered: answered, at: instant(milliseconds)) }
        return probed
    }

    private mutating func connect() {
        router.adopt(table, at: .zero)
        probe(at: 0)
    }

    @Test(arguments: KeyHash.allCases)
    func `a table has the ring's replicas, the holders first, and survives its encoding`(hash: KeyHash) throws {
        let ring = ring(of: addresses(3), hash: hash, joining: [1])
        var buffer = ByteBuffer()
        RoutingTable(ring).encode(into: &buffer)
        for length in 0..<buffer.readableBytes {
            var part = try #require(buffer.getSlice(at: 0, length: length))
            #expect(throws: DecodingFailure.self) { try RoutingTable(decoding: &part) }
        }
        let table = try RoutingTable(decoding: &buffer)
        for key in (0..<100).map({ ByteBuffer(string: "\($0)") }) {
            let owners = ring.replicas(of: ring.partition(of: ring.tokenSpace.token(of: key)))
            #expect(table.replicas(of: key) == owners.filter { $0 != 1 } + [1])
        }
    }

    @Test func `a table that names a member which it does not have is rejected`() {
        var buffer = ByteBuffer()
        table.encode(into: &buffer)
        buffer.setInteger(UInt8(3), at: buffer.writerIndex - 1)
        #expect(throws: DecodingFailure.invalid("replica")) { try RoutingTable(decoding: &buffer) }
    }

    @Test mutating func `members get requests only after they have answered a probe`() {
        #expect(route(at: 0) == [seed])
        #expect(probe(at: 0) == [seed])
        router.adopt(table, at: .zero)
        #expect(route(at: 0) == [seed])
        #expect(probe(at: 0, answered: false) == router.members)
        #expect(route(at: 0) == [seed])
        #expect(probe(at: 100) == router.members)
        #expect(route(at: 100) == replicas + [seed])
    }

    @Test mutating func `a silent replica is probed, and is tried last until it answers`() {
        connect()
        router.sent(to: replicas[0], at: instant(10))
        router.sent(to: replicas[0], at: instant(50))
        #expect(router.beginProbes(at: instant(60)) == [replicas[0]])
        #expect(router.beginProbes(at: instant(70)).isEmpty)
        #expect(route(at: 109) == replicas + [seed])
        #expect(route(at: 110) == replicas.dropFirst() + [seed, replicas[0]])
        router.answered(by: replicas[0])
        #expect(route(at: 110) == replicas + [seed])
    }

    @Test func `a node that is down is probed less and less often`() {
        var health = NodeHealth(isPresumedUp: true)
        for _ in 0..<1000 { health.failed(at: .zero) }
        let probes = stride(from: 0, to: 10_000, by: 10).filter { time in
            guard health.needsProbe(at: instant(time), silenceLimit: 1) else { return false }
            health.failed(at: instant(time))
            return true
        }
        #expect(probes == [100, 300, 700, 1500, 3100, 6300, 9500])
    }

    @Test mutating func `members stand in for given nodes that are down, unless the request is about those`() {
        connect()
        #expect(router.route(to: .anyNode, at: .zero) == [seed] + router.members)
        router.failed(seed, at: .zero)
        #expect(router.route(to: .anyNode, at: .zero) == router.members + [seed])
        #expect(router.route(to: .givenNodes, at: .zero) == [seed])
    }

    @Test mutating func `the members are asked for a newer table in turns`() {
        connect()
        #expect(probe(at: 500).isEmpty)
        #expect(Set([1000, 2000, 3000].flatMap { probe(at: $0) }) == Set(router.members))
    }

    @Test mutating func `an older table is adopted only if no member is up`() {
        connect()
        let older = RoutingTable(ring(of: addresses(2)))
        #expect(router.adopt(older, at: .zero).isEmpty)
        let members = router.members
        for member in members { router.failed(member, at: .zero) }
        #expect(router.adopt(older, at: .zero) == [members[2]])
    }

    @Test func `after an answer, a node that fails again is probed soon`() {
        var health = NodeHealth(isPresumedUp: true)
        for time in [0, 100, 300] { health.failed(at: instant(time)) }
        health.answered()
        health.failed(at: instant(1000))
        #expect(health.needsProbe(at: instant(1100), silenceLimit: 1))
    }

    @Test mutating func `the members that a newer table keeps get requests without another probe`() {
        connect()
        let members = router.members
        router.adopt(RoutingTable(ring(of: addresses(4))), at: .zero)
        #expect(router.members.count == 4 && router.responsive(among: router.members, at: .zero) == members)
    }
}
