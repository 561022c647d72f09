import Causality
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator
@testable import NodeRequests

@Suite struct QuietTimeTests {
    @Test func `the quiet time begins two seconds after the last new generation`() throws {
        let cluster = try VirtualCluster.resting(1)
        let node = try #require(cluster.hosts[0].node)
        var quiet = QuietTime()
        func time(_ seconds: Int) -> Instant { Instant.zero.advanced(by: .seconds(seconds)) }
        func follow(_ generation: UInt64, at seconds: Int) {
            let view = ClusterView(
                ring: node.view.ring, own: node.id, unreachable: [], generation: ReapGeneration(generation))
            quiet.follow(view, at: time(seconds))
        }
        #expect(quiet.milliseconds(at: time(10)) == 0)
        follow(1, at: 10)
        follow(1, at: 20)
        #expect(quiet.milliseconds(at: time(11)) == 0 && quiet.milliseconds(at: time(30)) == 18_000)
        follow(2, at: 30)
        #expect(quiet.milliseconds(at: time(35)) == 3000)
    }
}
