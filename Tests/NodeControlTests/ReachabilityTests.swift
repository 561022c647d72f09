import Gossip
import NodeRequests
import Ring
import StateMachines
import Testing

@testable import NodeControl

/// The addresses of the members, and which of them can be reached, as connections and the gossip protocol report it.
@Suite struct ReachabilityTests {
    private static let own = NodeID(high: 1, low: 1)
    private static let other = NodeID(high: 2, low: 2)
    private static let ring = RingConfiguration.standard

    /// A control plane that has started, and whose membership has one other member at 10.0.0.2.
    private final class Bench {
        let control: ControlPlane
        var effects = Effects<ControlEffect>()
        var now = Instant.zero

        init() {
            let members = [ReachabilityTests.own, ReachabilityTests.other].map { id in
                Member(
                    id: id, name: "n\(id.low)", host: "10.0.0.\(id.low)", port: 7400, state: .up,
                    holdings: .all(of: ReachabilityTests.ring.partitions))
            }
            control = ControlPlane(
                own: ReachabilityTests.own, membership: Membership(members), restoredIncarnation: 1,
                configuration: ControlConfiguration(cluster: "virtual", ring: ReachabilityTests.ring), seed: 1)
            _ = receive(.start(seeds: []))
        }

        /// Passes an event to the control plane. Incarnations are on disk at once.
        func receive(_ event: consuming ControlEvent) -> [ControlEffect] {
            control.receive(event, at: now, into: &effects)
            return settled()
        }

        func wait(_ duration: Duration) -> [ControlEffect] {
            let end = now.advanced(by: duration)
            var result: [ControlEffect] = []
            while let deadline = control.nextDeadline, deadline <= end {
                now = max(now, deadline)
                control.expire(at: now, into: &effects)
                result += settled()
            }
            now = end
            return result
        }

        private func settled() -> [ControlEffect] {
            var result: [ControlEffect] = []
            while !effects.isEmpty {
                for effect in effects.takeAll() {
                    if case .persistIncarnation(let incarnation) = effect {
                        control.receive(.incarnationPersisted(incarnation), at: now, into: &effects)
                    }
                    result.append(effect)
                }
            }
            return result
        }

        /// Lets the gossip protocol find a member at this address.
        func gossip(
            of id: NodeID = ReachabilityTests.other, at host: String, incarnation: UInt64
        ) throws -> [ControlEffect] {
            let address = try #require(GossipAddress(host: host, port: 7400))
            let member = try #require(GossipMember(id: id, address: address, incarnation: incarnation))
            let cluster = ClusterTag(name: "virtual", clusterID: ReachabilityTests.ring.clusterID)
            return receive(
                .pushPullAnswered(
                    GossipState(cluster: cluster, sender: ReachabilityTests.other, members: [GossipUpdate(member)])))
        }

        var isReachable: Bool { control.view.isReachable(ReachabilityTests.other) }
        var hosts: [String] { control.view.addresses(of: ReachabilityTests.other).map(\.host) }
    }

    private static func reconnects(_ effects: [ControlEffect]) -> Bool {
        effects.contains { if case .reconnect(other) = $0 { true } else { false } }
    }

    @Test func `joining members are reported with their names, once their records have arrived`() throws {
        func names(_ effects: [ControlEffect]) -> [String?] {
            effects.compactMap { if case .observe(.gossip(.joined, let name)) = $0 { .some(name) } else { nil } }
        }
        let bench = Bench()
        #expect(names(try bench.gossip(at: "10.0.0.2", incarnation: 1)) == ["n2"])
        let third = NodeID(high: 3, low: 3)
        #expect(names(try bench.gossip(of: third, at: "10.0.0.3", incarnation: 1)) == [])
        let record = Member(
            id: third, name: "n3", host: "10.0.0.3", port: 7400, holdings: .none(of: Self.ring.partitions))
        let exchange = MembershipExchange(configuration: Self.ring, membership: Membership([record]))
        #expect(names(bench.receive(.exchangeAnswered(exchange, from: Self.other))) == [])
        #expect(names(bench.receive(.membershipPersisted)) == ["n3"])
        #expect(names(bench.receive(.membershipPersisted) + bench.wait(.seconds(2))) == [])
    }

    @Test func `a member's address in the gossip protocol comes before that in its record`() throws {
        let bench = Bench()
        #expect(bench.hosts == ["10.0.0.2"])
        _ = bench.receive(.exchangeFailed(with: Self.other))
        _ = bench.receive(.lost(Self.other))
        let effects = try bench.gossip(at: "10.0.0.9", incarnation: 5)
        #expect(bench.hosts == ["10.0.0.9", "10.0.0.2"])
        #expect(Self.reconnects(effects), "a lost connection is reopened at once")
        let order = effects.compactMap { effect in
            switch effect {
            case .publish: "publish"
            case .exchange: "exchange"
            default: nil
            }
        }
        #expect(order == ["publish", "exchange"], "the exchange starts after the new address is published")
    }

    @Test func `a member with an open connection is reachable, whatever the gossip protocol reports`() throws {
        let bench = Bench()
        _ = try bench.gossip(at: "10.0.0.2", incarnation: 1)
        _ = bench.receive(.reached(Self.other))
        _ = bench.wait(.seconds(60))
        #expect(bench.control.gossipStatus(of: Self.other) == .unreachable, "its datagrams are not answered")
        #expect(bench.isReachable)
        _ = bench.receive(.lost(Self.other))
        #expect(!bench.isReachable, "the connection is lost, and the gossip protocol agrees")
        _ = bench.receive(.reached(Self.other))
        #expect(bench.isReachable)
    }

    @Test
    func `a member becomes unreachable if its lost connection does not reopen within a second`()
        throws
    {
        let bench = Bench()
        _ = bench.receive(.reached(Self.other))
        let lost =
            bench.receive(.lost(Self.other)) + bench.wait(.milliseconds(900)) + bench.receive(.reached(Self.other))
        #expect(!lost.contains { if case .publish = $0 { true } else { false } })
        #expect(bench.isReachable)
        _ = bench.receive(.lost(Self.other))
        _ = bench.wait(.milliseconds(500))
        // Another failed attempt does not extend the time.
        _ = bench.receive(.lost(Self.other))
        #expect(bench.isReachable)
        _ = bench.wait(.milliseconds(500))
        #expect(!bench.isReachable)
        #expect(!bench.control.view.hasQuorum)
    }
}
