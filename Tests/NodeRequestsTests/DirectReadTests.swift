import Coordinator
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing

@Suite struct DirectReadTests {
    private let key = ByteBuffer(string: "key")

    @Test func `a get is read directly only if a shard would reply with the local copy and do nothing else`() throws {
        let sizes: [QuorumSize?] = [nil, .one, .quorum, .all, .count(1), .count(2)]
        let views = try [(1, 1), (1, 0), (2, 1), (3, 3)].map { members, holders in
            try RequestShardTests.Run.view(holders: holders, members: members)
        }
        var directCount = 0
        for view in views {
            for (read, primaries) in sizes.flatMap({ read in sizes.map { (read, $0) } }) {
                for sloppy in [true, false] {
                    var request = GetRequest(key: key, options: RequestOptions(read: read, sloppy: sloppy))
                    request.options.primaryRead = primaries
                    guard let token = view.tokenForDirectRead(of: request, defaultingTo: .quorum) else { continue }
                    directCount += 1
                    #expect(onlyReads(token, for: request, in: view), "\(request.options)")
                }
            }
        }
        // Those of the first view that do not ask for two replicas.
        #expect(directCount == 5 * 5 * 2)
    }

    @Test func `a shard decides about an invalid key, a default of two replicas, and a node that is not a member`()
        throws
    {
        let view = try RequestShardTests.Run.view(holders: 1, members: 1)
        #expect(view.tokenForDirectRead(of: GetRequest(key: ByteBuffer()), defaultingTo: .quorum) == nil)
        #expect(view.tokenForDirectRead(of: GetRequest(key: key), defaultingTo: .count(2)) == nil)
        let outside = ClusterView(ring: view.ring, own: RequestShardTests.ids[1], unreachable: [])
        #expect(outside.tokenForDirectRead(of: GetRequest(key: key), defaultingTo: .quorum) == nil)
    }

    /// Returns whether a shard only loads this token for a get, and replies with what it finds.
    private func onlyReads(_ token: UInt64, for request: GetRequest, in view: ClusterView) -> Bool {
        var shard = RequestShard(configuration: ShardConfiguration(), view: view)
        var effects = Effects<RequestEffect>()
        shard.receive(.request(.get(request), from: .client(1)), at: .zero, into: &effects)
        let asked = effects.takeAll()
        guard asked.count == 1, case .load(let call, token, request.key, _) = asked[0] else { return false }
        shard.receive(.loaded(call, .success(nil)), at: .zero, into: &effects)
        let replied = effects.takeAll()
        guard replied.count == 1, case .reply(.absent, .client(1)) = replied[0] else { return false }
        return true
    }
}
