import Causality
import Coordinator
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator

/// Tests of strict quorums, with R + W > N and without fallbacks.
@Suite struct StrictTests {
    private static let options = RequestOptions(sloppy: false, timeout: 1_000_000_000)

    /// Writes and reads random keys through random nodes, and checks that each successful read knows all writes that
    /// were acknowledged before. Returns the number of comparisons.
    private static func writeAndRead(
        _ cluster: VirtualCluster, rounds: Int, _ generator: inout SeededGenerator,
        acknowledged: inout [String: [Dot]]
    ) throws -> Int {
        var seen = 0
        for _ in 0..<rounds {
            let key = "strict-\(generator.below(24))"
            let writer = cluster.running[Int(generator.below(UInt64(cluster.running.count)))]
            let value = "\(cluster.world.trace.eventCount)"
            if let dot = try cluster.put(key, value, of: writer, seeing: .everythingHere, options).dot {
                acknowledged[key, default: []].append(dot)
            }
            let reader = cluster.running[Int(generator.below(UInt64(cluster.running.count)))]
            let read = try cluster.get(key, of: reader, options)
            guard read.failure == nil else { continue }
            for dot in acknowledged[key] ?? [] {
                #expect(
                    read.context?.contains(dot) ?? false,
                    "\(key): host \(reader) does not know \(dot); \(cluster.summary); seed \(cluster.seed)")
                seen += 1
            }
        }
        return seen
    }

    @Test(arguments: [1, 2] as [UInt64])
    func `a strict read knows every strict write while the cluster grows`(seed: UInt64) throws {
        let cluster = try VirtualCluster.resting(1, seed: seed)
        var generator = SeededGenerator(seed: seed)
        var acknowledged: [String: [Dot]] = [:]
        var seen = 0
        for _ in 0..<5 {
            seen += try Self.writeAndRead(cluster, rounds: 20, &generator, acknowledged: &acknowledged)
            try cluster.add(joiningThrough: 0)
            seen += try Self.writeAndRead(cluster, rounds: 40, &generator, acknowledged: &acknowledged)
        }
        #expect(seen > 200, "\(seen)")
    }

    /// The partitioned owner uses the old ring until it learns of the new one. A former owner that has given up its
    /// partitions must not serve its requests.
    @Test(arguments: [4, 5] as [UInt64])
    func `a strict read knows every strict write after an owner has missed a change of the ring`(seed: UInt64) throws {
        let cluster = try VirtualCluster.resting(4, seed: seed)
        var generator = SeededGenerator(seed: seed)
        var acknowledged: [String: [Dot]] = [:]
        var seen = try Self.writeAndRead(cluster, rounds: 40, &generator, acknowledged: &acknowledged)
        cluster.partition([3], from: [0, 1, 2, 4, 5])
        cluster.run(.seconds(40))
        try cluster.add(joiningThrough: 0)
        try cluster.add(joiningThrough: 0)
        cluster.run(.seconds(20))
        seen += try Self.writeAndRead(cluster, rounds: 40, &generator, acknowledged: &acknowledged)
        cluster.heal()
        for _ in 0..<12 {
            cluster.run(.milliseconds(generator.below(80)))
            seen += try Self.writeAndRead(cluster, rounds: 6, &generator, acknowledged: &acknowledged)
        }
        #expect(seen > 100, "\(seen)")
        cluster.rest()
        _ = try Self.writeAndRead(cluster, rounds: 60, &generator, acknowledged: &acknowledged)
        cluster.rest()
        cluster.expectOwnersAlike()
    }

    /// The dot was sent to other nodes before it was on the coordinator's disk (riak_kv#1643).
    @Test func `a dot that was lost in a power failure is not used again`() throws {
        let cluster = try VirtualCluster.resting(3)
        for index in 0..<6 {
            let key = "key-\(index)"
            // Writes with a context go to the first owner.
            let first = try #require(try cluster.put(key, "first", of: 0, seeing: .seen(CausalContext())).dot)
            let coordinator = try #require(
                try cluster.hosts.firstIndex { host in
                    try IdentityFile.open(in: SimulatedHost.directory, on: host.fileSystem)?.identity.actor
                        == first.actor.node
                })
            let others = cluster.hosts.indices.filter { $0 != coordinator }
            cluster.rest()
            // The others acknowledge the write, but it is not on the coordinator's disk.
            cluster.hosts[coordinator].isDiskStuck = true
            let lost = try #require(
                try cluster.put(key, "second", of: others[0], seeing: .seen(CausalContext([first]))).dot)
            #expect(lost.actor.node == first.actor.node)
            cluster.crash(coordinator)
            cluster.hosts[coordinator].isDiskStuck = false
            cluster.partition([coordinator], from: others)
            try cluster.start(coordinator)
            cluster.run(.milliseconds(10))
            let after = try cluster.put(
                key, "third", of: coordinator, seeing: .everythingHere, RequestOptions(write: .one))
            if let dot = after.dot {
                #expect(dot != lost)
            }
            cluster.heal()
            cluster.rest()
            let values = try #require(try cluster.get(key, of: 0).values)
            #expect(values == (after.dot == nil ? ["second"] : ["second", "third"]))
        }
        cluster.rest()
        cluster.expectOwnersAlike()
    }
}
