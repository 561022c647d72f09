import Causality
import Gossip
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Testing

/// A membership takes effect, and is sent to peers, only once it is on disk.
@Suite struct MembershipTests {
    private static let own = NodeID(high: 1, low: 1)
    private static let other = NodeID(high: 2, low: 2)
    private let ring = RingConfiguration.standard

    private func member(_ id: NodeID, _ state: MemberState = .up) -> Member {
        Member(
            id: id, name: "node", host: "10.0.0.\(id.low)", port: 7400, state: state,
            holdings: state == .up ? .all(of: ring.partitions) : .none(of: ring.partitions))
    }

    private func control(knowing members: [Member]) -> ControlPlane {
        ControlPlane(
            own: Self.own, membership: Membership(members), restoredIncarnation: 1,
            configuration: ControlConfiguration(cluster: "virtual", ring: ring), seed: 1)
    }

    private func exchange(_ members: [Member]) -> MembershipExchange {
        MembershipExchange(configuration: ring, membership: Membership(members))
    }

    /// The effects that matter here.
    private struct Outcome {
        var persisted: [Membership] = []
        var published: [RingEpoch] = []
        var exchanged: [Membership] = []
        var actors: [NodeID] = []
        var acceptsWrites = false
        var suspension: ControlTicket?

        init(_ effects: inout Effects<ControlEffect>) {
            for effect in effects.takeAll() {
                switch effect {
                case .persistMembership(let membership, _): persisted.append(membership)
                case .publish(let view): published.append(view.ring.epoch)
                case .exchange(let exchange, _), .answerExchange(let exchange, _): exchanged.append(exchange.membership)
                case .adoptActor(let actor): actors.append(actor)
                case .acceptWrites: acceptsWrites = true
                case .storage(.reaping(.suspend), let ticket): suspension = ticket
                default: break
                }
            }
        }
    }

    private let caller = ControlCaller(connection: 1, requestID: 1)

    @Test func `another member with this node's name is reported once, after a connection to it has opened`() {
        let control = control(knowing: [member(Self.own)])
        var effects = Effects<ControlEffect>()
        func namesakes() -> [NodeID] {
            effects.takeAll().compactMap { effect in
                if case .observe(.nameShared(let other)) = effect { other.id } else { nil }
            }
        }
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        #expect(namesakes() == [])
        for (id, expected) in [(Self.other, [Self.other]), (NodeID(high: 3, low: 3), [NodeID(high: 3, low: 3)])] {
            control.receive(.exchangeRequested(exchange([member(id)]), caller), at: .zero, into: &effects)
            control.receive(.membershipPersisted, at: .zero, into: &effects)
            #expect(namesakes() == [], "the member may be dead")
            for expected in [expected, []] {
                control.receive(.reached(id), at: .zero, into: &effects)
                #expect(namesakes() == expected)
            }
        }
    }

    @Test func `a change takes effect once it is on disk, and changes during a write are written next`() {
        let control = control(knowing: [member(Self.own)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        let alone = control.membership
        _ = Outcome(&effects)

        control.receive(.exchangeRequested(exchange([member(Self.other)]), caller), at: .zero, into: &effects)
        var outcome = Outcome(&effects)
        #expect(outcome.persisted.count == 1 && outcome.published.isEmpty && outcome.exchanged == [alone])

        let third = NodeID(high: 3, low: 3)
        let fourth = NodeID(high: 4, low: 4)
        for id in [third, fourth] {
            control.receive(.exchangeRequested(exchange([member(id)]), caller), at: .zero, into: &effects)
        }
        outcome = Outcome(&effects)
        #expect(outcome.persisted.isEmpty && outcome.published.isEmpty && outcome.exchanged == [alone, alone])

        control.receive(.membershipPersisted, at: .zero, into: &effects)
        outcome = Outcome(&effects)
        #expect(control.membership.records.map(\.id) == [Self.own, Self.other])
        #expect(outcome.published == [control.membership.epoch])
        #expect(outcome.exchanged.allSatisfy { $0 == control.membership } && !outcome.exchanged.isEmpty)
        #expect(outcome.persisted.map { $0.records.map(\.id) } == [[Self.own, Self.other, third, fourth]])
    }

    @Test func `a failed write of the membership is retried after a delay`() {
        let control = control(knowing: [member(Self.own)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        control.receive(.exchangeRequested(exchange([member(Self.other)]), caller), at: .zero, into: &effects)
        control.receive(.membershipNotPersisted, at: .zero, into: &effects)
        _ = Outcome(&effects)
        let again = Instant.zero.advanced(by: .seconds(1))
        #expect(control.nextDeadline.map { $0 <= again } == true)
        control.expire(at: again, into: &effects)
        #expect(Outcome(&effects).persisted.count == 1)
        #expect(control.membership.records.count == 1)
    }

    @Test func `after a rollback, a node uses a new actor and gives up its partitions, only once`() {
        let before = member(Self.own)
        let control = control(knowing: [before, member(Self.other)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        #expect(!Outcome(&effects).acceptsWrites)
        var later = before
        for name in ["once", "twice"] {
            later.amend { $0.name = name }
            control.receive(.exchangeAnswered(exchange([later]), from: Self.other), at: .zero, into: &effects)
        }
        let outcome = Outcome(&effects)
        #expect(outcome.actors.count == 1 && outcome.actors != [Self.own])
        for _ in 0..<2 {
            control.receive(.membershipPersisted, at: .zero, into: &effects)
            // Some shards do not know yet that the node holds nothing.
            #expect(!Outcome(&effects).acceptsWrites)
        }
        control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
        #expect(Outcome(&effects).acceptsWrites)
        #expect(control.ownRecord?.name == before.name)
        #expect(control.ownRecord?.holdings.isEmpty == true)
        #expect(control.ownRecord.map { $0.version > later.version } == true)
    }

    @Test
    func `a node coordinates writes after a majority of its peers has answered, or with a new actor after a timeout`() {
        let control = control(knowing: [member(Self.own), member(Self.other)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        #expect(!Outcome(&effects).acceptsWrites)
        control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
        #expect(!Outcome(&effects).acceptsWrites)
        control.expire(at: Instant.zero.advanced(by: .seconds(2)), into: &effects)
        control.receive(.viewAdopted(control.membership.epoch), at: .zero.advanced(by: .seconds(2)), into: &effects)
        let outcome = Outcome(&effects)
        #expect(outcome.acceptsWrites && outcome.actors.count == 1 && outcome.actors != [Self.own])

        let others = (2..<5).map { NodeID(high: 2, low: $0) }
        let asking = self.control(knowing: ([Self.own] + others).map { member($0) })
        asking.receive(.start(seeds: []), at: .zero, into: &effects)
        asking.receive(.viewAdopted(asking.membership.epoch), at: .zero, into: &effects)
        for (peer, isEnough) in [(others[0], false), (others[0], false), (others[1], true)] {
            _ = effects.takeAll()
            asking.receive(
                .exchangeAnswered(exchange([member(Self.own)]), from: peer), at: .zero, into: &effects)
            asking.receive(.membershipPersisted, at: .zero, into: &effects)
            asking.receive(.viewAdopted(asking.membership.epoch), at: .zero, into: &effects)
            let outcome = Outcome(&effects)
            #expect(outcome.acceptsWrites == isEnough && outcome.actors.isEmpty)
        }

        let alone = self.control(knowing: [member(Self.own)])
        alone.receive(.start(seeds: []), at: .zero, into: &effects)
        alone.receive(.viewAdopted(alone.membership.epoch), at: .zero, into: &effects)
        #expect(Outcome(&effects).acceptsWrites)
    }

    @Test func `a new node that owns no partition is not up, and coordinates no write, before a member knows it`()
        throws
    {
        let ring = try #require(RingConfiguration(partitions: 4, replicas: 1))
        var (own, other) = (member(Self.own, .joining), member(Self.other))
        (own.weight, own.holdings, other.holdings) = (1, .none(of: 4), .all(of: 4))
        let control = ControlPlane(
            own: Self.own, membership: Membership([own, other]), restoredIncarnation: 1,
            configuration: ControlConfiguration(cluster: "virtual", ring: ring), seed: 1)
        var effects = Effects<ControlEffect>()
        func settle() -> Bool {
            for _ in 0..<2 { control.receive(.membershipPersisted, at: .zero, into: &effects) }
            control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
            return Outcome(&effects).acceptsWrites
        }
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        try #require((0..<4).allSatisfy { control.view.ring.ownerIDs(of: PartitionID(index: $0)) == [Self.other] })
        control.expire(at: Instant.zero.advanced(by: .seconds(2)), into: &effects)
        #expect(!settle() && control.ownRecord?.state == .joining)

        let answer = MembershipExchange(configuration: ring, membership: control.membership)
        control.receive(.exchangeAnswered(answer, from: Self.other), at: .zero, into: &effects)
        #expect(settle() && control.ownRecord?.state == .up)
    }

    @Test func `a node that has missed generations coordinates no write before its store is suspended`() throws {
        let control = control(knowing: [member(Self.own), member(Self.other)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
        let answer = MembershipExchange(
            configuration: ring, generation: ReapGeneration(4), membership: control.membership)
        control.receive(.exchangeAnswered(answer, from: Self.other), at: .zero, into: &effects)
        control.receive(.membershipPersisted, at: .zero, into: &effects)
        let outcome = Outcome(&effects)
        #expect(!outcome.acceptsWrites)
        control.receive(.stored(try #require(outcome.suspension), .done), at: .zero, into: &effects)
        // The shards get a view with the new generation.
        control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
        #expect(Outcome(&effects).acceptsWrites)
    }

    @Test func `the membership of a cluster with another ID is not merged`() throws {
        let control = control(knowing: [member(Self.own)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        let foreign = MembershipExchange(
            configuration: try #require(RingConfiguration(clusterID: 1)), membership: Membership([member(Self.other)]))
        control.receive(.exchangeRequested(foreign, caller), at: .zero, into: &effects)
        #expect(Outcome(&effects).persisted.isEmpty)
    }

    @Test func `a node never adopts a foreign record of itself, even if several arrive shortly after each other`() {
        let before = member(Self.own)
        let control = control(knowing: [before, member(Self.other)])
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        var later = before
        for _ in 0..<3 {
            for _ in 0..<5 { later.amend { $0.weight += 1 } }
            control.receive(.exchangeRequested(exchange([later]), caller), at: .zero, into: &effects)
            control.receive(.membershipPersisted, at: .zero, into: &effects)
            control.receive(.membershipPersisted, at: .zero, into: &effects)
            #expect(control.ownRecord?.holdings.isEmpty == true)
            #expect(control.ownRecord?.weight == before.weight)
        }
        // The last one is corrected after a delay.
        _ = effects.takeAll()
        control.expire(at: Instant.zero.advanced(by: .seconds(10)), into: &effects)
        control.receive(.membershipPersisted, at: .zero, into: &effects)
        #expect(control.ownRecord.map { $0.version > later.version && $0.weight == before.weight } == true)
    }

    @Test(arguments: [false, true])
    func `a record from an earlier start that failed does not count as a rollback`(isForeign: Bool) {
        var peerMembership = Membership([member(Self.own), member(Self.other)])
        peerMembership.restart(Self.own, bootID: 5, wasPublished: true) { _ in }
        var own = peerMembership
        if isForeign {
            // An image of the disk from before that start.
            own = Membership([member(Self.own), member(Self.other)])
            own.restart(Self.own, bootID: 4, wasPublished: true) { _ in }
        }
        own.restart(Self.own, bootID: 6, wasPublished: false) { _ in }
        let control = control(knowing: own.records)
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        let exchange = MembershipExchange(configuration: ring, membership: peerMembership)
        control.receive(.exchangeRequested(exchange, caller), at: .zero, into: &effects)
        #expect(Outcome(&effects).actors.isEmpty == !isForeign)
        control.receive(.membershipPersisted, at: .zero, into: &effects)
        control.receive(.membershipPersisted, at: .zero, into: &effects)
        #expect(control.ownRecord?.bootID == 6)
        #expect(control.ownRecord?.holdings.isEmpty == isForeign)
    }
}
