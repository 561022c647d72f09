import Causality
import ReplicaSync
import StateMachines
import Testing

@Suite struct ClusterTests {
    /// Runs a cluster with random joins, leaves, one removal, restarts, unreachable nodes, lost messages and writes.
    /// Then the faults end, and the cluster has time to become consistent.
    private func run(seed: UInt64) -> World {
        var world = World(seed: seed)
        world.add(1, knowing: nil)
        world.run(for: 200)
        for index in UInt64(2)...3 {
            world.add(index, knowing: world.order[0])
            world.run(for: 20)
        }
        var nextIndex: UInt64 = 4
        var mayRemove = seed.isMultiple(of: 2)
        world.lossPercent = world.generator.below(25)
        for _ in 0..<120 {
            let pick = world.order[Int(world.generator.below(UInt64(world.order.count)))]
            switch world.generator.below(40) {
            case 0 where nextIndex < 8 && !world.down.contains(pick):
                world.add(nextIndex, knowing: pick)
                nextIndex += 1
            case 1 where world.mergedRecords.values.count(where: { $0.isPlaced && !$0.isRemoved }) > 3:
                world.updateRecord(pick) { $0.isPlaced = false }
            case 2 where mayRemove && world.mergedRecords.values.count(where: { $0.isPlaced && !$0.isRemoved }) > 3:
                mayRemove = false
                world.down.remove(pick)
                world.remove(pick, informing: world.order[0] == pick ? world.order[1] : world.order[0])
            case 3...4:
                world.restart(pick)
            case 5...6:
                world.down = world.down.isEmpty ? [pick] : []
                world.refreshAll()
            case 7...14:
                let other = world.order[Int(world.generator.below(UInt64(world.order.count)))]
                world.gossip(pick, other)
            default:
                let key = world.generator.below(32) << 59 | 7
                world.write(key, at: pick)
            }
            world.run(for: Int64(world.generator.below(30)))
            world.checkQuorums()
        }
        world.lossPercent = 0
        world.down = []
        world.refreshAll()
        for _ in 0..<120 {
            for (index, id) in world.order.enumerated() {
                world.gossip(id, world.order[(index + 1) % world.order.count])
            }
            world.run(for: 1000)
        }
        world.checkFinalState()
        return world
    }

    @Test("No acknowledged write is lost through joins, leaves, removals, restarts and lost messages")
    func cluster() {
        var acknowledged = 0
        for seed in UInt64(1)...12 {
            let world = run(seed: seed)
            acknowledged += world.acknowledged.count
            #expect(world.violations.isEmpty, "seed \(seed): \(world.violations.prefix(5))")
        }
        #expect(acknowledged > 200)
    }

    @Test("A new owner receives each entry once, although it reads all copies and restarts on the way")
    func eachEntryOnce() {
        var world = World(seed: 1)
        func settle(_ rounds: Int) {
            for _ in 0..<rounds {
                for (index, id) in world.order.enumerated() {
                    world.gossip(id, world.order[(index + 1) % world.order.count])
                }
                world.run(for: 100)
            }
        }
        world.add(1, knowing: nil)
        for index in UInt64(2)...3 {
            world.add(index, knowing: world.order[0])
        }
        settle(50)
        for key in UInt64(0)..<256 {
            world.write(key << 56 | 7, at: world.order[0])
            world.run(for: 10)
        }
        settle(50)
        let before = world.pulledEntryCount
        world.add(4, knowing: world.order[0])
        settle(2)
        world.restart(world.order[3])
        settle(100)
        let received = world.nodes[world.order[3]]?.objects.count ?? 0
        // The batches that were on their way at the restart are sent again.
        #expect(received > 100 && (received...(received + 8)).contains(world.pulledEntryCount - before))
        #expect(world.violations.isEmpty)
    }
}
