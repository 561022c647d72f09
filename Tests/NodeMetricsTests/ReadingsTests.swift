import MetricsTestKit
import NodeControl
import NodeRequests
import Ring
import StateMachines
import Testing

@testable import NodeMetrics

@Suite struct ReadingsTests {
    /// Returns the readings of the first of 30 members, whose name needs escaping, a minute after it has lost some.
    static func readings(down: Int, hasSites: Bool = false, backlogs: [ZoneBacklog] = []) throws -> NodeReadings {
        let ring = try #require(RingConfiguration(partitions: 64, replicas: hasSites ? 6 : 3))
        let members = (1...30).map { (number: UInt64) in
            Member(
                id: NodeID(high: 0, low: number), name: number == 1 ? "a\"b\\c\nd" : "n\(number)", host: "127.0.0.1",
                port: 7400 + UInt16(number), zone: !hasSites ? "" : (2...4).contains(number) ? "west" : "east",
                state: .up, holdings: hasSites ? .all(of: 64) : .none(of: 64))
        }
        let control = ControlPlane(
            own: members[0].id, membership: Membership(members), restoredIncarnation: 0,
            configuration: ControlConfiguration(cluster: "test", ring: ring), seed: 1)
        var effects = Effects<ControlEffect>()
        control.receive(.start(seeds: []), at: .zero, into: &effects)
        for (second, member) in members.dropFirst().prefix(down).enumerated() {
            control.receive(.lost(member.id), at: Instant.zero.advanced(by: .seconds(second)), into: &effects)
        }
        let now = Instant.zero.advanced(by: .seconds(60))
        control.expire(at: now, into: &effects)
        var statistics = NodeStatistics(keys: 3, bytes: 0, hintsPending: 0)
        statistics.backlogs = backlogs
        return NodeReadings(of: control, statistics: statistics, runtime: .init(), at: now)
    }

    @Test func `only the members that have been down longest have a series, but all are counted`() throws {
        let lines = MetricsRecorder(shards: 1, factory: nil).lines(of: try Self.readings(down: 20))
        let downtimes = lines.filter { $0.hasPrefix("toystore_member_down_seconds") }.map { String($0.suffix(2)) }
        #expect(downtimes == (45...60).reversed().map { "\($0)" })
        #expect(lines.contains("toystore_unreachable_members 20"))
    }

    @Test(arguments: [false, true])
    func `another site has series, but no age if its writes are older than the node`(predatesStart: Bool) throws {
        let backlog = ZoneBacklog(zone: "west", writes: 7, seconds: 9, predatesStart: predatesStart)
        let lines = MetricsRecorder(shards: 1, factory: nil)
            .lines(of: try Self.readings(down: 3, hasSites: true, backlogs: [backlog]))
        let known = [#"toystore_site_reachable{zone="west"} 0"#, #"toystore_site_pending_writes{zone="west"} 7"#]
        let age = predatesStart ? [] : [#"toystore_site_behind_seconds{zone="west"} 9"#]
        #expect(lines.filter { $0.hasPrefix("toystore_site_") } == known + age)
        #expect(lines.contains("toystore_node_has_local_quorum 1"))
        #expect(lines.count { $0.hasPrefix("toystore_member_down_seconds") && $0.contains(#"zone="west""#) } == 3)
    }

    @Test func `labels are escaped, and an unknown value has no series`() throws {
        let lines = MetricsRecorder(shards: 1, factory: nil).lines(of: try Self.readings(down: 0))
        #expect(lines.contains { $0.hasPrefix(#"toystore_node_info{cluster="",name="a\"b\\c\nd","#) })
        #expect(!lines.contains { $0.hasPrefix("toystore_clock_offset_seconds") })
    }

    @Test func `swift-metrics gets each increment once, and loses the gauge of a member that has returned`() throws {
        let backend = TestMetrics()
        let recorder = MetricsRecorder(shards: 1, factory: backend)
        for down in [1, 0] {
            recorder.record(.shard(.repaired(replicas: 2)) as NodeObservation)
            recorder.forward(try Self.readings(down: down))
            #expect(backend.recorders(label: "toystore_member_down_seconds").count == down)
        }
        #expect(try backend.expectCounter("toystore_read_repairs_total").values == [2, 2])
        #expect(try backend.expectGauge("toystore_keys").lastValue == 3)
    }

    @Test func `the figures of the process are plausible`() throws {
        let process = ProcessReadings()
        #expect(process.cpuSeconds > 0)
        #expect((3...process.descriptorLimit).contains(try #require(process.openDescriptors)))
        let (resident, virtual) = (try #require(process.residentBytes), try #require(process.virtualBytes))
        #expect(resident > 1 << 20 && resident <= virtual)
        #expect(try #require(ProcessReadings.startTime) > 1e9)
    }
}
