import Causality
import Coordinator
import NodeRequests
import StateMachines
import Testing

@Suite struct BatchTests {
    private typealias Run = RequestShardTests.Run

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a batch has the effects of its events one by one, also if the view changes within it`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let peers = RequestShardTests.ids[1...2]
        var single = try Run()
        var batched = try Run()
        var batch = Effects<RequestEvent>()
        for number in 0..<40 as Range<UInt64> {
            let (key, peer) = (
                ByteBuffer(string: "key-\(number)"), try #require(peers.randomElement(using: &generator))
            )
            let event: RequestEvent =
                switch Int.random(in: 0..<8, using: &generator) {
                case 0: .lost(peer)
                case 1: .reached(peer)
                case 2: .viewChanged(try Run.view(unreachable: number.isMultiple(of: 2) ? [peer] : []))
                case 3, 4: .request(.put(PutRequest(key: key, content: .tombstone)), from: .client(number))
                default: .request(.get(GetRequest(key: key)), from: .client(number))
                }
            single.shard.receive(event, at: .zero, into: &single.effects)
            batch.emit(event)
        }
        batched.shard.receive(all: &batch, at: .zero, into: &batched.effects)
        let (expected, found) = (single.effects.takeAll(), batched.effects.takeAll())
        #expect(!expected.isEmpty && found.map { "\($0)" } == expected.map { "\($0)" })
        let isTaken = batch.isEmpty
        #expect(isTaken)
    }
}
