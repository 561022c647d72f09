import StateMachines
import Testing

@testable import ClusterSimulator

/// Tests that a run is a function of its seed.
@Suite struct ReplayTests {
    /// Runs a cluster with load, new nodes, message loss, a crash and a network partition, and returns its trace.
    private static func trace(seed: UInt64) throws -> String {
        let cluster = try VirtualCluster(seed: seed, datagramLoss: 0.05)
        try cluster.add()
        var load = Workload(clients: 5, seed: seed)
        for _ in 0..<4 {
            try cluster.add(joiningThrough: 0)
            load.run(on: cluster, for: .milliseconds(300))
        }
        cluster.crash(2)
        load.run(on: cluster, for: .seconds(1))
        try cluster.start(2)
        cluster.partition([0, 3], from: [1])
        load.run(on: cluster, for: .seconds(2))
        cluster.heal()
        load.run(on: cluster, for: .seconds(1))
        return "trace \(cluster.world.trace.hash.value) of \(cluster.world.trace.eventCount) events"
    }

    /// The order of sets and dictionaries differs between processes, and must not influence any effect.
    @Test func `equal seeds give equal runs in every process, and different seeds different ones`() async throws {
        let here = try Self.trace(seed: 13)
        let child = await #expect(processExitsWith: .success, observing: [\.standardOutputContent]) {
            print(try ReplayTests.trace(seed: 13))
        }
        let output = String(decoding: child?.standardOutputContent ?? [], as: UTF8.self)
        #expect(output.contains(here), "\(here) here, and \(output)")
        #expect(try Self.trace(seed: 12) != here)
    }
}
