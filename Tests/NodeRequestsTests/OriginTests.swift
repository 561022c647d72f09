import Coordinator
import Hashing
import Ring
import StateMachines
import Testing

@testable import NodeRequests

@Suite struct OriginTests {
    @Test(arguments: [false, true], [false, true])
    func `a node with any local default names itself in the atomic operations that it forwards`(
        reads: Bool, writes: Bool
    ) throws {
        var configuration = ShardConfiguration()
        (configuration.read, configuration.write) = (reads ? .local : .quorum, writes ? .local : .quorum)
        var run = try RequestShardTests.Run()
        let view = run.shard.view
        run.shard = RequestShard(configuration: configuration, view: view)
        var origins: Set<NodeID?> = []
        for number in 0..<20 {
            let command = AtomicCommand(AtomicOperation(.increment(1)), on: ByteBuffer(string: "key-\(number)"))
            let effects = run.receive(.request(.atomic(command), from: .client(1)))
            for case .send(.coordinate(.atomic(let sent), _, _), _, _) in effects { origins.insert(sent.origin) }
        }
        #expect(origins == [reads || writes ? view.own : nil])
    }
}
