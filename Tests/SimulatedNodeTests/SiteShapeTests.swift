import Causality
import Coordinator
import Histories
import Ring
import RowGroups
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator
@testable import SimulatedNode

/// Requests in clusters with two sites of three, and one member in a third zone.
@Suite struct SiteShapeTests {
    private static let key = ByteBuffer(string: "key")
    private static let increment = KeyRequest.atomic(AtomicCommand(AtomicOperation(.increment(1)), on: key))

    /// The host 6 is that member.
    private func sevenHosts(replicas: Int) throws -> SiteCluster {
        let ring = try #require(RingConfiguration(partitions: 16, replicas: replicas))
        return SiteCluster(sizes: [3, 3, 1], seed: 1) { ($0.ring, $0.isLocalByDefault) = (ring, true) }
    }

    private func put(sloppy: Bool) -> KeyRequest {
        .put(PutRequest(key: ByteBuffer(string: "plain"), content: ScriptedKey.value, options: .init(sloppy: sloppy)))
    }

    private func succeeds(_ request: KeyRequest, at host: Int, in sites: SiteCluster) -> Bool {
        switch sites.cluster.ask(request, of: host) {
        case nil, .failed?: false
        default: true
        }
    }

    @Test(arguments: [6, 7]) func `the only member of a zone does not acknowledge a write alone`(replicas: Int) throws {
        let sites = try sevenHosts(replicas: replicas)
        let violation = sites.play {
            #expect(succeeds(put(sloppy: false), at: 6, in: sites))
            sites.cut(2)
            sites.cluster.run(for: 15_000)
            #expect(!succeeds(put(sloppy: false), at: 6, in: sites) && !succeeds(put(sloppy: true), at: 6, in: sites))
        }
        #expect(violation == nil)
    }

    @Test(arguments: [0, 1, 2])
    func `with a seventh member at a third place, all but the place that is cut off have a majority`(cut: Int) throws {
        let sites = try sevenHosts(replicas: 7)
        let violation = sites.play {
            sites.cut(cut)
            sites.cluster.run(for: 15_000)
            #expect([0, 3, 6].map { succeeds(Self.increment, at: $0, in: sites) } == [0, 1, 2].map { $0 != cut })
            #expect([0, 3].allSatisfy { succeeds(put(sloppy: false), at: $0, in: sites) })
        }
        #expect(violation == nil)
    }

    @Test func `both sites have a majority while they reach only the seventh member`() throws {
        let sites = try sevenHosts(replicas: 7)
        sites.world.groups = HostedGroups.Configuration(keys: .standard, limits: GroupLimits()) { _ in
            { (program, _) throws(GroupFailure) in ProgramEnd(program) }
        }
        let violation = sites.play {
            sites.world.network.block(
                (0..<3).flatMap { east in (3..<6).flatMap { [World.pair(east, $0), World.pair($0, east)] } })
            sites.cluster.run(for: 15_000)
            for host in sites.world.hosts {
                #expect(succeeds(Self.increment, at: host.index, in: sites), "host \(host.index)")
                let outcome = sites.cluster.ask(GroupRequest(program: Self.key), on: Self.key, of: host)
                #expect(outcome == .done(Self.key), "host \(host.index)")
            }
        }
        #expect(violation == nil)
    }
}
