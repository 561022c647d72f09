import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import NodeControl

/// The departure of the first of four members.
@Suite struct DepartureTests {
    private let ids = (1...4).map { NodeID(high: 0, low: $0) }
    private let configuration: RingConfiguration
    private var membership: Membership
    private var departure = Departure()

    init() throws {
        configuration = try #require(RingConfiguration(partitions: 4))
        membership = Membership(
            ids.map { Member(id: $0, name: "n\($0.low)", host: "h", port: 1, state: .up, holdings: .all(of: 4)) })
    }

    private var ring: HashRing { HashRing(membership, configuration: configuration) }

    private mutating func advance(hasHandedOver: Bool = true) -> Departure.Step? {
        guard let record = membership[ids[0]] else { return nil }
        let ring = ring
        return departure.advance(record, in: ring, remains: hasHandedOver ? .nothing : .copies)
    }

    private mutating func hear(_ known: Membership, from index: Int) {
        if let record = membership[ids[0]] { departure.heard(known, from: ids[index], about: record) }
    }

    @Test mutating func `a node leaves the ring once it holds nothing and has handed over the rest`() {
        var steps = [advance()]
        membership.apply(.leave(ids[0]))
        steps.append(advance())
        membership.amend(ids[0]) { $0.holdings = .none(of: 4) }
        steps.append(advance(hasHandedOver: false))
        steps.append(advance())
        #expect(steps == [nil, nil, nil, .leaveRing])
        #expect(departure.partitionCount == 4 && departure.isUnderWay)
    }

    @Test(arguments: [false, true])
    mutating func `only a removal gives up what the start could not read`(isRemoved: Bool) {
        membership.apply(isRemoved ? .remove(ids[0]) : .leave(ids[0]))
        let control = ControlPlane(
            own: ids[0], membership: membership, restoredIncarnation: 1,
            configuration: ControlConfiguration(cluster: "virtual", ring: configuration), seed: 1)
        var inventory = StoreInventory(partitions: .none(of: 4), hintRecipients: [], dirtyPartitions: [])
        inventory.hasUnreadLog = true
        var effects = Effects<ControlEffect>()
        control.receive(.transfer(.inventory(inventory)), at: .zero, into: &effects)
        #expect(control.background.remains == (isRemoved ? .nothing : .unreadLog))
    }

    @Test(arguments: [false, true])
    mutating func `readiness advises a stop only if the node would agree to it`(isRemoved: Bool) {
        membership.apply(isRemoved ? .remove(ids[0]) : .leave(ids[0]))
        if !isRemoved { membership.amend(ids[0]) { ($0.state, $0.holdings) = (.left, .none(of: 4)) } }
        let control = ControlPlane(
            own: ids[0], membership: membership, restoredIncarnation: 1,
            configuration: ControlConfiguration(cluster: "virtual", ring: configuration), seed: 1)
        let inventory = StoreInventory(partitions: .none(of: 4), hintRecipients: [], dirtyPartitions: [])
        var effects = Effects<ControlEffect>()
        control.receive(.transfer(.inventory(inventory)), at: .zero, into: &effects)
        let advice = isRemoved ? "then stop it" : "keep it running, because too few members know"
        #expect("\(control.readiness(acceptsWrites: true, failure: nil))".contains(advice))
    }

    @Test mutating func `a departure that is cancelled ends`() {
        membership.apply(.leave(ids[0]))
        _ = advance()
        membership.amend(ids[0]) { $0.holdings = .none(of: 4) }
        membership.apply(.stay(ids[0]))
        let step = advance()
        #expect(step == nil && departure.partitionCount == nil && !departure.isUnderWay)
    }

    @Test mutating func `it reports once, when a quorum knows that it has left and nothing remains`() {
        membership.apply(.leave(ids[0]))
        let outdated = membership
        membership.amend(ids[0]) { $0.state = .left }
        hear(outdated, from: 1)
        hear(membership, from: 2)
        hear(membership, from: 2)
        var steps = [advance()]
        #expect(departure.needsWitnesses(in: ring))
        hear(membership, from: 3)
        for hasHandedOver in [false, true, true] { steps.append(advance(hasHandedOver: hasHandedOver)) }
        #expect(steps == [nil, nil, .report, nil])
        #expect(!departure.needsWitnesses(in: ring) && !departure.isUnderWay)
    }
}
