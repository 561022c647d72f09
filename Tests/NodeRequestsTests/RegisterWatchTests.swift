import Causality
import Coordinator
import Ring
import StateMachines
import Testing

@testable import NodeRequests

@Suite struct RegisterWatchTests {
    @Test func `of the deferred copies, one with an atomic write counts first`() throws {
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [], reachable: [0, 1, 2])
        func makeWatch(isSloppy: Bool) -> RegisterWatch? {
            RegisterWatch(
                of: GetRequest(key: ByteBuffer(string: "k"), options: RequestOptions(sloppy: isSloppy)),
                needing: .read(.quorum, primaries: nil, map: map), in: map, Standing())
        }
        #expect(makeWatch(isSloppy: true) == nil)
        var watch = try #require(makeWatch(isSloppy: false))
        let ballot = Ballot(generation: .first, round: 1, bootID: 1, attempt: 1)
        var (copy, vote, state) = (Object(promising: ballot), Vote(), Object())
        state.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 1))
        vote.advance(to: state)
        vote.position = Vote.Position(ballot)
        copy.cast(vote)
        let areDeferred = [watch.note(unvouched: nil, from: 1), watch.note(unvouched: copy, from: 2)]
        let read = GetCoordination(map: map, requirement: .read(.quorum, primaries: nil, map: map), isSloppy: false)
        let positions = watch.release(to: read, in: map).map(\.position)
        #expect(areDeferred == [true, true] && positions == [2, 1])
    }
}
