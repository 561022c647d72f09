import Causality
import Coordinator
import StateMachines
import Testing

@testable import NodeRequests

@Suite struct BusyReporterTests {
    @Test(arguments: [(10, 1), (50, 3), (500, 0)])
    func `a shard reports requests twice a second, unless it is nearly idle`(milliseconds: Int, count: Int) throws {
        var run = try RequestShardTests.Run()
        var reports = 0
        _ = run.wait(.seconds(5))
        for _ in 0..<31 {
            let (own, others, _) = try run.beginWrite()
            var effects = run.wait(.milliseconds(1)) + run.receive(.committed(own, nil))
            for call in others {
                effects += run.receive(.replicaResponse(call, .stored(durable: true)))
            }
            effects += run.wait(.milliseconds(milliseconds - 1))
            for case .paceTransfers in effects { reports += 1 }
        }
        #expect(reports == count)
    }
}
