import Causality
import Coordinator
import Ring
import StateMachines
import Testing

@testable import ClusterSimulator
@testable import Histories

/// The checkers that look into the nodes find what is missing there.
@Suite struct ClusterCheckerTests {
    /// Creates a cluster of one node, and the history of a key with one acknowledged write that the node does not have.
    private static func cluster(strictly isStrict: Bool) throws -> (World, KeyHistory) {
        let world = World(options: WorldOptions(ring: try #require(RingConfiguration(partitions: 16))), seed: 7)
        try world.add(joining: nil)
        var key = KeyHistory(name: "key", model: .register)
        let dot = Dot(actor: ActorID(node: NodeID(high: 1, low: 2), epoch: 1), counter: 1)
        key.writes.append(
            Write(
                operation: 0, client: 0, value: ByteBuffer(string: "value"), past: WriteSet(),
                unnamed: CausalContext(), isBlind: false, elements: WriteSet(), began: 0, outcome: .done, dot: dot,
                isStrict: isStrict, copies: 1))
        return (world, key)
    }

    @Test func `a write that is on no disk is found`() throws {
        let (world, key) = try Self.cluster(strictly: false)
        #expect(CopyChecker(of: key, in: world, disksLost: 0).check(0)?.invariant == .enoughCopies)
        #expect(CopyChecker(of: key, in: world, disksLost: 1).check(0) == nil)
        world.end(world.hosts[0], by: .kill)
        #expect(CopyChecker(of: key, in: world, disksLost: 0).check(0) == nil, "a host that is down may have it")
    }

    @Test func `a strict write that no holder knows is found`() throws {
        let (world, key) = try Self.cluster(strictly: true)
        #expect(
            CopyChecker(of: key, in: world, disksLost: 0).checkHolders(of: 0, in: world.mergedRing)?.invariant
                == .holdersMeet)
        let (other, plain) = try Self.cluster(strictly: false)
        #expect(CopyChecker(of: plain, in: other, disksLost: 0).checkHolders(of: 0, in: other.mergedRing) == nil)
    }

    @Test func `a hint that is dropped before its owner has the write is found`() throws {
        let (world, key) = try Self.cluster(strictly: false)
        let dot = try #require(key.writes[0].dot)
        let owner = world.hosts[0]
        var checker = HintChecker()
        world.evidence.hintEvents = [
            .hinted(host: 0, life: owner.life, owner: owner.id, key: key.key, token: key.token, dot: dot)
        ]
        #expect(checker.check(world, ring: world.mergedRing)?.invariant == .hintsAreConfirmed)
        // A hint that was not on disk when its process ended is not expected to exist.
        checker = HintChecker()
        world.evidence.hintEvents = [
            .hinted(host: 0, life: owner.life &- 1, owner: owner.id, key: key.key, token: key.token, dot: dot)
        ]
        #expect(checker.check(world, ring: world.mergedRing) == nil)
        // A node that does not own the key in some ring does not need the write.
        let stranger = NodeID(high: 3, low: 4)
        let ring = try #require(world.mergedRing)
        checker = HintChecker()
        world.evidence.hintEvents = [
            .hinted(host: 0, life: owner.life, owner: stranger, key: key.key, token: key.token, dot: dot), .ring(ring),
        ]
        #expect(checker.check(world, ring: ring) == nil)
    }

    @Test func `an owner that lacks a write is found, unless the coordinator has ended since`() throws {
        let (world, initial) = try Self.cluster(strictly: false)
        let ring = try #require(world.mergedRing)
        var key = initial
        key.writes[0].dot = Dot(actor: ActorID(node: world.hosts[0].id, epoch: 1), counter: 1)
        #expect(DeliveryChecker(of: key, in: world, ring).check()?.invariant == .ownersAreTold)
        world.hosts[0].started = 1
        #expect(DeliveryChecker(of: key, in: world, ring).check() == nil)
        #expect(DeliveryChecker(of: initial, in: world, ring).check() == nil, "no host has issued the dot")
    }

    @Test func `a new holder that lacks an earlier write is found`() throws {
        let (world, initial) = try Self.cluster(strictly: true)
        var key = initial
        func check() -> Invariant? {
            CopyChecker(of: key, in: world, disksLost: 0).checkNewHolders(of: 0, in: world.mergedRing)?.invariant
        }
        #expect(check() == nil, "the earlier replicas are not known")
        key.writes[0].replicas = [NodeID(high: 3, low: 4)]
        #expect(check() == .newHoldersHaveAll)
        key.writes[0].replicas.append(world.hosts[0].id)
        #expect(check() == nil, "the host was a replica already")
    }

    @Test func `a node that forgets members while it is running is found`() throws {
        let (world, _) = try Self.cluster(strictly: false)
        let checker = ClusterChecker(world: world)
        #expect(checker.checkBounds() == nil)
        world.hosts[0].membershipMeasure = (world.hosts[0].life, .max)
        #expect(checker.checkBounds()?.invariant == .membershipGrows)
        world.hosts[0].membershipMeasure = (world.hosts[0].life &- 1, .max)
        #expect(checker.checkBounds() == nil, "another process may know less")
    }

    @Test func `a node that gives partitions to a waiting member, or forgets a departure, is found`() throws {
        let (world, _) = try Self.cluster(strictly: false)
        let (checker, host) = (ClusterChecker(world: world), world.hosts[0])
        host.isWaiting = true
        #expect(checker.checkMembership()?.invariant == .operatorsDecide)
        host.isWaiting = false
        host.departing = (host.life, [host.id])
        #expect(checker.checkMembership()?.invariant == .operatorsDecide)
        host.departing = (host.life, [host.id])
        world.evidence.mayStay = [host.id]
        #expect(checker.checkMembership() == nil)
    }

    @Test func `an incarnation that falls is found, unless the identity has changed`() throws {
        let (world, _) = try Self.cluster(strictly: false)
        let checker = ClusterChecker(world: world)
        #expect(checker.checkIncarnations() == nil)
        world.hosts[0].incarnation = (world.hosts[0].id, .max)
        #expect(checker.checkIncarnations()?.invariant == .incarnationsGrow)
        world.hosts[0].incarnation = (NodeID(high: 1, low: 2), .max)
        #expect(checker.checkIncarnations() == nil)
    }

    @Test func `a cluster is not whole if a node is down`() throws {
        let (world, _) = try Self.cluster(strictly: false)
        #expect(ClusterChecker(world: world).membersAgree)
        world.end(world.hosts[0], by: .powerCut)
        #expect(!ClusterChecker(world: world).membersAgree)
    }
}
