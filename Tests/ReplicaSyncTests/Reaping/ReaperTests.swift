import Ring
import StateMachines
import Testing

@testable import ReplicaSync

@Suite struct ReaperTests {
    @Test(arguments: [(1, 20), (50, 100)])
    func `the rest after a search grows with the store`(millions: Int, seconds: Int) throws {
        var configuration = ReapConfiguration()
        configuration.scanLimit = 1_000_000
        var reaper = Reaper(configuration: configuration)
        var effects = Effects<TransferEffect>()
        reaper.receive(.viewChanged(view), at: .zero, into: &effects)
        for _ in 0..<2 {
            let now = try #require(reaper.nextDeadline)
            reaper.expire(at: now, into: &effects)
            for page in 0...millions {
                guard case .store(_, let ticket)? = effects.takeAll().first else { throw CancellationError() }
                reaper.receive(.stored(ticket, .scanned([], next: page < millions ? 1 : nil)), at: now, into: &effects)
            }
            #expect(reaper.nextDeadline == now.advanced(by: .seconds(seconds)))
        }
    }

    @Test func `a page with tombstones counts for the rest too`() throws {
        var configuration = ReapConfiguration()
        configuration.scanLimit = 50_000_000
        var reaper = Reaper(configuration: configuration)
        var effects = Effects<TransferEffect>()
        let alone = TransferView(
            own: nodes[0], epoch: .zero, partitionCount: 2, members: nodes, isReachable: { $0 == nodes[0] },
            replicas: { _ in (nodes, nodes) })
        reaper.receive(.viewChanged(alone), at: .zero, into: &effects)
        let now = try #require(reaper.nextDeadline)
        reaper.expire(at: now, into: &effects)
        guard case .store(_, let ticket)? = effects.takeAll().first else { throw CancellationError() }
        reaper.receive(.stored(ticket, .scanned(entries, next: 1)), at: now, into: &effects)
        #expect(reaper.rest == .seconds(100))
    }
}
