import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Testing

@testable import NodeControl
@testable import NodeRequests

@Suite struct MemberRankingTests {
    private let key = ByteBuffer(string: "key")
    private let ring: HashRing
    private let owners: [NodeID]

    init() throws {
        let members = (1...3).map { (number: UInt64) in
            var member = Member(
                id: NodeID(high: 0, low: number), name: "\(number)", host: "h", port: 7400, state: .up,
                holdings: .all(of: 32))
            member.softwareVersion = Capabilities.own.announcement(by: Release.version)
            return member
        }
        ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 32)))
        owners = ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: key)))
    }

    private func time(_ milliseconds: Int) -> Instant { Instant.zero.advanced(by: .milliseconds(milliseconds)) }

    /// Returns the view of the last owner.
    private func view(_ distances: Distances) -> ClusterView {
        ClusterView(
            ring: ring, own: owners[2], unreachable: [], gossipAddresses: [:], generation: .first, standing: Standing(),
            distances: distances)
    }

    /// Returns where a put goes that arrives at a time, and when.
    private func destination(ofPutAt arrival: Int, timeout: Int64? = nil, _ distances: Distances) -> [Int] {
        var shard = RequestShard(configuration: ShardConfiguration(), view: view(distances))
        var effects = Effects<RequestEffect>()
        var now = time(arrival)
        let put = PutRequest(key: key, content: .value(key, contentType: ""), options: RequestOptions(timeout: timeout))
        shard.receive(.request(.put(put), from: .client(1)), at: now, into: &effects)
        if effects.isEmpty, let alarm = shard.nextDeadline {
            now = alarm
            shard.expire(at: now, into: &effects)
        }
        guard case .send(_, let node, _) = effects.takeAll().first else { return [] }
        return [owners.firstIndex(of: node) ?? -1, Int(now.nanoseconds / 1_000_000)]
    }

    @Test func `an owner forwards a put to the first, and shards and groups put a far member last`() {
        #expect(destination(ofPutAt: 0, Distances()) == [0, 0])
        #expect(view(Distances()).runners(forHead: key) == owners)
        #expect(destination(ofPutAt: 0, Distances(far: [owners[0]])) == [1, 0])
        #expect(view(Distances(far: [owners[0]])).runners(forHead: key) == [owners[1], owners[2], owners[0]])
    }

    @Test(arguments: [false, true]) func `puts wait while their key gets another coordinator`(wasFar: Bool) {
        let change = Distances.Change(node: owners[0], pause: time(100)..<time(500))
        let distances = Distances(far: wasFar ? [owners[0]] : [], changes: [change])
        let (before, after) = wasFar ? (1, 0) : (0, 1)
        #expect(
            [99, 100, 499, 500].map { destination(ofPutAt: $0, distances) }
                == [[before, 99], [after, 500], [after, 500], [after, 500]])
        #expect(destination(ofPutAt: 100, timeout: 700_000_000, distances) == [before, 100])
    }

    @Test func `a put does not wait for a change that leaves its coordinator`() {
        let change = Distances.Change(node: owners[1], pause: time(100)..<time(500))
        #expect(destination(ofPutAt: 200, Distances(changes: [change])) == [0, 200])
    }

    @Test func `a notice begins with the reach, which release 0.7 reads`() {
        var notice = DistanceNotice()
        #expect(notice.metadata.readableBytes == 0)
        notice.reach = 80
        #expect(notice.metadata == ByteBuffer(bytes: [0, 0, 0, 80]))
        (notice.isFar, notice.start, notice.pause) = (true, 258, 3)
        #expect(notice.metadata == ByteBuffer(bytes: [0, 0, 0, 80, 1, 0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 3]))
        #expect(DistanceNotice(notice.metadata) == notice)
        for length in 4..<17 {
            #expect(notice.metadata.getSlice(at: 0, length: length).map { DistanceNotice($0).start } == 0)
        }
    }

    @Test func `no build announces the bit for which release 0.7 coordinates puts at any owner`() {
        #expect(!Capabilities.own.contains(Capabilities(rawValue: 1 << 35)))
    }
}
