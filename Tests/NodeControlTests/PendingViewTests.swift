import Gossip
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Testing

/// A control plane while a change of the membership is not on disk yet, or not all shards have the new view.
@Suite struct PendingViewTests {
    private static let own = NodeID(high: 1, low: 1)
    private let ring = RingConfiguration(partitions: 8, replicas: 3) ?? .standard
    private let caller = ControlCaller(connection: 1, requestID: 1)

    private func member(_ number: UInt64, _ state: MemberState = .up) -> Member {
        Member(
            id: NodeID(high: 1, low: number), name: "n\(number)", host: "10.0.0.\(number)", port: 7400, state: state,
            holdings: state == .up ? .all(of: 8) : .none(of: 8))
    }

    private func control(_ membership: Membership) -> ControlPlane {
        ControlPlane(
            own: Self.own, membership: membership, restoredIncarnation: 1,
            configuration: ControlConfiguration(cluster: "virtual", ring: ring), seed: 1)
    }

    private func exchange(_ members: [Member]) -> MembershipExchange {
        MembershipExchange(configuration: ring, membership: Membership(members))
    }

    /// The memberships that are written, and whether each has the mark that this node's record was published.
    private func written(_ effects: inout Effects<ControlEffect>) -> [(membership: Membership, isPublished: Bool)] {
        effects.takeAll().compactMap { effect in
            if case .persistMembership(let membership, let isPublished) = effect {
                (membership, isPublished)
            } else {
                nil
            }
        }
    }

    @Test func `a node confirms a handoff under a new view only after all of its shards have that view`() throws {
        let control = control(Membership([member(1), member(2)]))
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
        control.receive(.exchangeRequested(exchange([member(3, .joining)]), caller), at: .zero, into: &effects)
        control.receive(.membershipPersisted, at: .zero, into: &effects)
        let epoch = control.membership.epoch
        let offer = OfferRequest(partition: PartitionID(index: 0), entries: [], epoch: epoch)
        for isAdopted in [false, true] {
            if isAdopted { control.receive(.viewAdopted(epoch), at: .zero, into: &effects) }
            _ = effects.takeAll()
            control.receive(
                .handoffRequested(.offer(offer), from: NodeID(high: 1, low: 2), caller), at: .zero, into: &effects)
            switch effects.takeAll().first {
            case .storage(.compare(offer), .request(caller))?: #expect(isAdopted)
            case .answerHandoff(.differentView(let other), caller)?: #expect(!isAdopted && other != epoch)
            case let other: Issue.record("\(String(describing: other))")
            }
        }
    }

    @Test func `after a rollback, a node stops voting for what it gives up before that is on disk`() {
        var members = [member(1), member(2, .joining)]
        for index in members.indices {
            members[index].softwareVersion = Capabilities.own.announcement(by: Release.version)
        }
        let control = control(Membership(members))
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        control.receive(.exchangeAnswered(exchange(members), from: members[1].id), at: .zero, into: &effects)
        #expect(control.catchingUpCount == 0)
        members[0].amend { _ in }
        members[1].amend { $0.holdings.insert(PartitionID(index: 3)) }
        control.receive(.exchangeRequested(exchange(members), caller), at: .zero, into: &effects)
        #expect(control.membership[Self.own]?.holdings == .all(of: 8))
        #expect(control.catchingUpCount == 1)
    }

    @Test(arguments: [false, true])
    func `a node gives up partitions unless a change of the membership is pending`(isPending: Bool) throws {
        let members = (1...4).map { member($0) }
        let control = control(Membership(members))
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        control.receive(.viewAdopted(control.membership.epoch), at: .zero, into: &effects)
        for member in members.dropFirst() {
            control.receive(.exchangeAnswered(exchange(members), from: member.id), at: .zero, into: &effects)
        }
        // The others have this node's record, which is written.
        control.receive(.membershipPersisted, at: .zero, into: &effects)
        // The owners lack nothing, because there are no entries.
        var scans = 0
        while !effects.isEmpty {
            for case .storage(.scan, let ticket) in effects.takeAll() {
                scans += 1
                control.receive(.stored(ticket, .scanned([], next: nil)), at: .zero, into: &effects)
            }
        }
        try #require((1..<8).contains(scans), "the partitions that this node holds and does not own")
        if isPending {
            control.receive(.exchangeRequested(exchange([member(5, .joining)]), caller), at: .zero, into: &effects)
            #expect(written(&effects).map { $0.membership.records.count } == [5])
        }
        control.expire(at: Instant.zero.advanced(by: .milliseconds(500)), into: &effects)
        if isPending {
            control.receive(.membershipPersisted, at: Instant.zero.advanced(by: .milliseconds(500)), into: &effects)
        }
        #expect(
            written(&effects).map { $0.membership[Self.own]?.holdings.count } == (isPending ? [] : [8 - scans]))
    }

    @Test func `a node writes that others have its record, even if nothing else has changed`() {
        var membership = Membership([member(1), member(2)])
        membership.restart(Self.own, bootID: 5, wasPublished: false) { _ in }
        let control = control(membership)
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        #expect(written(&effects).isEmpty)
        for expected in [[true], []] {
            control.receive(
                .exchangeRequested(MembershipExchange(configuration: ring, membership: membership), caller), at: .zero,
                into: &effects)
            control.receive(.membershipPersisted, at: .zero, into: &effects)
            #expect(written(&effects).map(\.isPublished) == expected)
        }
    }
}
