import Coordinator
import NodeControl
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator

/// A node's disk is rolled back: a backup was restored.
///
/// The rollback is detected if the node has started again since the backup. Otherwise it looks like a crash, and writes
/// over the old copies create siblings. In neither case does the node issue a dot twice, which would lose a value.
@Suite struct RollbackTests {
    private static let keys = (0..<40).map { "key-\($0)" }

    private static func put(_ value: String, to cluster: VirtualCluster, of host: Int) throws -> [Bool] {
        try keys.map { try cluster.put($0, value, of: host).dot != nil }
    }

    /// Expects that every node has the last acknowledged value of each key, without siblings if `alone` is `true`.
    private static func expect(
        _ acknowledged: [Bool], else earlier: String, on cluster: VirtualCluster, alone: Bool = true
    ) throws {
        for (key, isNewest) in zip(keys, acknowledged) {
            for host in cluster.running {
                let values = try #require(try cluster.get(key, of: host).values)
                #expect(values.contains(isNewest ? "newest" : earlier))
                #expect(values.count == 1 || !alone)
            }
        }
    }

    @Test(arguments: [false, true])
    func
        `a node with a restored backup never issues a dot twice, and has siblings only if the rollback was not detected`(
            hasRestarted: Bool
        )
        throws
    {
        let cluster = try VirtualCluster.resting(3)
        _ = try Self.put("old", to: cluster, of: 2)
        cluster.run(.seconds(5))
        if hasRestarted {
            try cluster.stop(2)
        }
        let image = cluster.hosts[2].fileSystem.image()
        if hasRestarted {
            try cluster.start(2)
            cluster.rest()
        }
        // These writes get dots of the same actor and the same epochs after the image was taken.
        for round in 0..<3 {
            _ = try Self.put("new-\(round)", to: cluster, of: 2)
        }
        cluster.crash(2)
        cluster.hosts[2].fileSystem = image
        if hasRestarted {
            // Starts that fail before a peer receives the record do not hide the rollback.
            for run in 0..<3 as Range<UInt64> {
                _ = try NodeHome.open(in: SimulatedHost.directory, on: image, bootID: run)
            }
        }
        try cluster.start(2)
        let acknowledged = try Self.put("newest", to: cluster, of: 2)
        #expect(acknowledged.contains(true))
        cluster.rest()
        try Self.expect(acknowledged, else: "new-2", on: cluster, alone: hasRestarted)
        cluster.expectOwnersAlike()
    }

    @Test func `a node with an image from before others joined asks its seeds before it coordinates writes`() throws {
        let cluster = try VirtualCluster()
        try cluster.add()
        cluster.run(.seconds(1))
        _ = try Self.put("old", to: cluster, of: 0)
        try cluster.stop(0)
        let image = cluster.hosts[0].fileSystem.image()
        try cluster.start(0)
        let other = try cluster.add(joiningThrough: 0)
        try cluster.add(joiningThrough: 0)
        cluster.rest()
        _ = try Self.put("new", to: cluster, of: 0)
        cluster.rest()
        cluster.crash(0)
        cluster.run(.seconds(10))
        cluster.hosts[0].fileSystem = image
        try cluster.start(0, seeds: [cluster.hosts[other].address])
        let acknowledged = try Self.put("newest", to: cluster, of: 0)
        cluster.rest()
        try Self.expect(acknowledged, else: "new", on: cluster, alone: false)
    }

    @Test(arguments: [0, 800, 1200, 2200])
    func `a node keeps the partitions that only it holds after a rollback`(microseconds: Int) throws {
        let cluster = try VirtualCluster()
        try cluster.add()
        cluster.run(.seconds(1))
        let value = String(repeating: "old", count: 50)
        for key in 0..<200 {
            #expect(try cluster.put("key-\(key)", value, of: 0).dot != nil)
        }
        try cluster.stop(0)
        let image = cluster.hosts[0].fileSystem.image()
        try cluster.start(0)
        cluster.run(.seconds(3))
        let joiner = try cluster.add(joiningThrough: 0)
        try cluster.add(joiningThrough: 0)
        cluster.run(.microseconds(microseconds))
        cluster.crash(0)
        cluster.hosts[0].fileSystem = image
        try cluster.start(0)
        cluster.run(.seconds(30))
        cluster.crash(0)
        cluster.run(.seconds(5))
        for key in 0..<200 {
            #expect(try cluster.get("key-\(key)", of: joiner).values == [value])
        }
    }
}
