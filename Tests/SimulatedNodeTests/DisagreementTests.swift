import Causality
import Coordinator
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator

/// Tests of requests between nodes with different views of the cluster.
@Suite struct DisagreementTests {
    private static let own = NodeID(high: 1, low: 1)
    private static let stranger = NodeID(high: 2, low: 2)
    private static let key = ByteBuffer(string: "key")
    private let ring = RingConfiguration.standard

    private var membership: Membership {
        Membership([
            Member(
                id: Self.own, name: "one", host: "10.0.0.1", port: 7400, state: .up,
                holdings: .all(of: ring.partitions))
        ])
    }

    private func shard(_ membership: Membership) -> RequestShard {
        let view = ClusterView(ring: HashRing(membership, configuration: ring), own: Self.own, unreachable: [])
        return RequestShard(configuration: ShardConfiguration(), view: view)
    }

    private func effects(of request: PeerRequest, in membership: Membership? = nil) -> [RequestEffect] {
        var shard = shard(membership ?? self.membership)
        var effects = Effects<RequestEffect>()
        shard.receive(.replicaRequest(request, from: .connection(1, requestID: 7)), at: .zero, into: &effects)
        return effects.takeAll()
    }

    @Test func `a request with a different view of the partition is rejected without an effect`() throws {
        let foreign = PlacementView(epoch: .zero, fingerprint: 4711)
        let put = PutRequest(key: Self.key, content: .tombstone)
        for request: PeerRequest in [
            .read(key: Self.key, view: foreign),
            .store(key: Self.key, object: Object(), purpose: .write(foreign)),
            .coordinate(.plain(put), view: foreign, lease: nil),
        ] {
            let effects = effects(of: request)
            guard effects.count == 1, case .answerPeer(.differentView(let epoch), _) = effects[0] else {
                Issue.record("\(request) gave \(effects)")
                continue
            }
            #expect(epoch == membership.epoch)
        }
    }

    @Test func `a repair or a fallback's copy is merged regardless of the view`() {
        for purpose: StorePurpose in [.repair, .fallback] {
            let effects = effects(of: .store(key: Self.key, object: Object(), purpose: purpose))
            guard effects.count == 1, case .store(_, .merge) = effects[0] else {
                Issue.record("\(purpose) gave \(effects)")
                continue
            }
        }
    }

    @Test(arguments: [MembershipChange.leave(own), .remove(own)])
    func `a node that is not a member any more stores nothing`(change: MembershipChange) {
        var former = membership
        former.apply(change)
        former.amend(Self.own) { $0.state = .left }
        for purpose: StorePurpose in [.repair, .fallback] {
            let effects = effects(of: .store(key: Self.key, object: Object(), purpose: purpose), in: former)
            guard effects.count == 1, case .answerPeer(.differentView, _) = effects[0] else {
                Issue.record("\(purpose) gave \(effects)")
                continue
            }
        }
    }

    @Test func `a node cannot pull partitions that it does not own in this node's view`() {
        let control = ControlPlane(
            own: Self.own, membership: membership, restoredIncarnation: 0,
            configuration: ControlConfiguration(cluster: "test", ring: ring), seed: 1)
        var effects = Effects<ControlEffect>()
        let all = PartitionSet.all(of: ring.partitions)
        let pull = PullRequest(partitions: all, from: 0, byteLimit: 1000, epoch: membership.epoch)
        let caller = ControlCaller(connection: 1, requestID: 7)
        control.receive(.handoffRequested(.pull(pull), from: Self.stranger, caller), at: .zero, into: &effects)
        let given = effects.takeAll()
        guard given.count == 1, case .storage(.pull(_, let refused, _), _) = given[0] else {
            Issue.record("\(given)")
            return
        }
        #expect(refused == all)
    }

    /// With a second coordinator, the write could get two dots.
    @Test func `a write whose coordinator crashed is not forwarded to another`() throws {
        let cluster = try VirtualCluster.resting(3)
        for index in 0..<6 {
            let key = "key-\(index)"
            let first = try #require(try cluster.put(key, "first", of: 0).dot)
            let coordinator = try #require(cluster.hosts.firstIndex { $0.id == first.actor.node })
            let gateway = (coordinator + 1) % 3
            cluster.hosts[coordinator].isDiskStuck = true
            let request = VirtualCluster.write(
                key, "second", seeing: .seen(CausalContext()), RequestOptions(write: .all))
            let client = cluster.submit(request, to: gateway)
            cluster.run(.milliseconds(50))
            #expect(cluster.answer(to: client) == nil)
            cluster.crash(coordinator)
            cluster.hosts[coordinator].isDiskStuck = false
            // The outcome is reported once the write's lease has ended.
            cluster.run(.milliseconds(700))
            #expect(cluster.answer(to: client)?.failure?.outcome == .unknown)
            try cluster.start(coordinator)
            cluster.rest()
            let read = try cluster.get(key, of: gateway, RequestOptions(read: .all))
            #expect(read.values == ["first", "second"], "one write, one sibling")
        }
    }
}
