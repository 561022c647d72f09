import Causality
import Coordinator
import Hashing
import SimulatedNode
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator

/// Writes that stores refuse for good.
@Suite struct RefusedWriteTests {
    @Test(arguments: [[0], [0, 1], [1, 2], [0, 1, 2]])
    func `no fallback stands in for full owners, which would answer a read without the write`(full: [Int]) throws {
        let cluster = try VirtualCluster.resting(5)
        let (owners, value) = (try cluster.owners(of: "cart"), String(repeating: "x", count: 20_000))
        for disk in full.map({ cluster.hosts[owners[$0]].fileSystem }) {
            disk.setCapacity(disk.usedBytes + World.diskReserve / 2)
        }
        for host in 0..<5 {
            let response = try cluster.put("cart", value, of: host)
            guard full.count > 1 else {
                #expect(try response.dot != nil && cluster.get("cart", of: owners[0]).values == [value])
                continue
            }
            guard case .storage(_, let outcome) = response.failure else {
                Issue.record("with full owners, a put gets \(response)")
                continue
            }
            #expect(outcome == (full.count == 3 ? .notApplied : .unknown))
        }
    }

    @Test func `no value adds an actor to a context of half the size that can be decoded, but a delete does`() throws {
        let (cluster, key) = (try VirtualCluster.resting(1), ByteBuffer(string: "cart"))
        let dots = (1...CausalityLimits().actors / 2).map {
            Dot(actor: ActorID(node: NodeID(high: 1, low: 1), epoch: UInt64($0)), counter: 1)
        }
        var object = Object()
        object.write(.tombstone, timestamp: .zero, seeing: .seen(CausalContext(dots)), as: dots[0].actor)
        let store = try #require(cluster.hosts[0].node).store
        _ = store.prepare(.merge(token: Token(key: key).value, key: key, object: object), wall: 0)
        try store.commit()
        #expect("\(try #require(cluster.put("cart", "x", of: 0).failure))".contains("delete the key"))
        #expect(try cluster.ask(.put(PutRequest(key: key, content: .tombstone)), of: 0).dot != nil)
        #expect(try cluster.put("cart", "by the same actor", of: 0).dot != nil)
    }
}
