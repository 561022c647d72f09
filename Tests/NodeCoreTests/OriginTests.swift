import Coordinator
import Hashing
import Ring
import StateMachines
import Testing

@testable import NodeCore

@Suite struct OriginTests {
    @Test(arguments: [false, true], [false, true])
    func `a node with any local default names itself in the atomic operations that it forwards`(
        reads: Bool, writes: Bool
    ) throws {
        var configuration = ShardConfiguration()
        var effects = Effects<RequestEffect>()
        (configuration.readsLocally, configuration.writesLocally, configuration.leaseDuration) = (reads, writes, 0)
        let view = try RequestShardTests.Run.view(version: Member.ownSoftwareVersion)
        var shard = RequestShard(configuration: configuration, view: view)
        for number in 0..<20 {
            let command = AtomicCommand(AtomicOperation(.increment(1)), on: ByteBuffer(string: "key-\(number)"))
            shard.handle(.request(.atomic(command), from: .client(1)), at: .zero, into: &effects)
        }
        var origins: Set<NodeID?> = []
        for case .send(.coordinate(.atomic(let command), _, _), _, _) in effects.takeAll() {
            origins.insert(command.origin)
        }
        #expect(origins == [reads || writes ? view.own : nil])
    }
}
