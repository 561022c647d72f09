import Causality
import Coordinator
import Hashing
import Ring
import RowGroups
import StateMachines
import Storage
import Testing

@testable import NodeRequests

@Suite struct ConfirmationTests {
    private static let key = GroupKeys.standard.head(of: ByteBuffer(string: "group"))
    private static let get = GetRequest(key: key, options: RequestOptions(read: .quorum, sloppy: false))
    private static let ids = (1...3).map { NodeID(high: 0, low: UInt64($0)) }
    private static let head = copy(round: 1)
    private static let found: KeyResponse = .found(head.visible)

    private static func ballot(_ round: UInt64) -> Ballot {
        Ballot(generation: .first, round: round, bootID: 1, attempt: 1)
    }

    private static func copy(round: UInt64, byteCount: Int = 1) -> Object {
        var state = Object()
        state.write(
            .value(ByteBuffer(repeating: UInt8(round), count: byteCount), contentType: ""), timestamp: .zero,
            seeing: .everythingHere, as: ActorID(node: ids[Int(round)], epoch: 1))
        var vote = Vote()
        vote.advance(to: state)
        vote.position = Vote.Position(ballot(round))
        var copy = Object(promising: ballot(round))
        copy.cast(vote)
        return copy
    }

    private static func view(standing: Standing = Standing(), holders: Int = 3) throws -> ClusterView {
        let members = ids.map { id in
            var member = Member(
                id: id, name: "\(id.low)", host: "h", port: 7400, state: .up,
                holdings: id.low <= holders ? .all(of: 32) : .none(of: 32))
            member.softwareVersion = Member.ownSoftwareVersion
            return member
        }
        let ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 32)))
        return ClusterView(
            ring: ring, own: ids[0], unreachable: [], gossipAddresses: [:], generation: .first, standing: standing)
    }

    private enum Step: Hashable {
        case lookUp, load, sendHash, askForCopy
    }

    /// The first of three nodes, which has just read the head.
    private final class Reader {
        var shard: RequestShard
        var now: Instant = .zero
        /// The last call to the own store, and the last one to another node.
        var own: CallID = .ignored
        var other: (call: CallID, node: NodeID) = (.ignored, .zero)
        var replies: [KeyResponse] = []

        init() throws {
            shard = RequestShard(configuration: ShardConfiguration(), view: try view())
            read()
            handle(.loaded(own, .success(head)))
            answer(.same)
            try #require(replies == [found])
            replies = []
        }

        @discardableResult
        func read() -> [Step: Int] { handle(.request(.get(get), from: .client(1))) }

        @discardableResult
        func answer(_ response: PeerResponse) -> [Step: Int] { handle(.replicaResponse(other.call, response)) }

        /// Passes an event, or else the next alarm, and counts the steps that follow.
        @discardableResult
        func handle(_ event: RequestEvent?) -> [Step: Int] {
            var effects = Effects<RequestEffect>()
            if let event {
                shard.receive(event, at: now, into: &effects)
            } else {
                now = shard.nextDeadline ?? now
                shard.expire(at: now, into: &effects)
            }
            var steps: [Step: Int] = [:]
            for effect in effects.takeAll() {
                switch effect {
                case .load(let call, _, _, let known):
                    own = call
                    steps[known == KnownCopy(hash: head.hash(key: key), forgettings: 0) ? .lookUp : .load] = 1
                case .send(.read(_, _, _, let hash), let node, let call):
                    other = (call, node)
                    steps[hash == head.hash(key: key) ? .sendHash : .askForCopy, default: 0] += 1
                case .reply(let response, _): replies.append(response)
                default: break
                }
            }
            return steps
        }
    }

    @Test(arguments: [true, false]) func `the indexes of a quorum confirm a head, and so do equal copies`(
        isByIndex: Bool
    ) throws {
        let reader = try Reader()
        #expect(reader.read() == [.lookUp: 1])
        let steps = reader.handle(isByIndex ? .matched(reader.own) : .loaded(reader.own, .success(Self.head)))
        #expect(steps == [.sendHash: 1] && reader.replies.isEmpty && reader.shard.workCount == 1)
        #expect(reader.answer(isByIndex ? .same : .copy(Self.head)).isEmpty)
        #expect(reader.replies == [Self.found] && reader.shard.workCount == 0 && reader.shard.nextDeadline == nil)
    }

    @Test func `after an answer that does not count, only the third holder is asked`() throws {
        for response in [PeerResponse.nonVotingCopy(Self.head), .differentView(.zero), .damaged, .busy] {
            let reader = try Reader()
            reader.read()
            reader.handle(.matched(reader.own))
            #expect(reader.answer(response) == [.askForCopy: 1] && reader.replies.isEmpty, "\(response)")
            reader.answer(.copy(Self.head))
            #expect(reader.replies == [Self.found], "\(response)")
        }
    }

    @Test(arguments: ["damaged", "forgetting"]) func `after a doubt about the own copy, both others send theirs`(
        doubt: String
    ) throws {
        let reader = try Reader()
        reader.read()
        if doubt == "forgetting" { reader.shard.forgettings = 1 }
        let steps = reader.handle(.loaded(reader.own, doubt == "damaged" ? .failure(.damaged) : .success(Self.head)))
        #expect(steps == [.askForCopy: 2] && reader.replies.isEmpty)
    }

    @Test(arguments: [true, false]) func `a replica that cannot be reached is not waited for`(wasSent: Bool) throws {
        let reader = try Reader()
        reader.read()
        reader.handle(.matched(reader.own))
        #expect(reader.handle(wasSent ? .lost(reader.other.node) : .notSent(reader.other.call)) == [.askForCopy: 1])
    }

    @Test func `an answer still counts after an ordinary read has taken over`() throws {
        let reader = try Reader()
        reader.read()
        for event in [RequestEvent.matched(reader.own), nil] { reader.handle(event) }
        #expect(reader.handle(nil).isEmpty && reader.now.nanoseconds == ShardConfiguration().fallbackDelay)
        reader.answer(.same)
        #expect(reader.replies == [Self.found])
        for _ in 0..<2 { reader.handle(nil) }
        #expect(reader.shard.workCount == 0 && reader.shard.nextDeadline == nil)
    }

    @Test(arguments: [true, false]) func `a hedge sends the hash too, and either answer counts`(isFirst: Bool) throws {
        let reader = try Reader()
        let delay = reader.shard.gets.hedge.delay
        reader.read()
        reader.handle(.matched(reader.own))
        let first = reader.other
        #expect(reader.handle(nil) == [.sendHash: 1] && reader.other.node != first.node)
        #expect(reader.now.nanoseconds == delay && reader.shard.gets.hedge.delay > delay)
        reader.handle(.replicaResponse(isFirst ? first.call : reader.other.call, .same))
        #expect(reader.replies == [Self.found])
    }

    @Test func `without a quorum, it ends at its deadline and names the silent replicas`() throws {
        let reader = try Reader()
        reader.read()
        reader.handle(.matched(reader.own))
        for _ in 0..<100 where reader.replies.isEmpty { reader.handle(nil) }
        guard case .failed(.timeout(2, 1, let missing, .notApplied))? = reader.replies.first else {
            Issue.record("the replies are \(reader.replies)")
            return
        }
        #expect(missing.map(\.name).sorted() == ["2", "3"] && reader.now.nanoseconds == ShardConfiguration().timeout)
    }

    @Test(arguments: ["age", "catching up", "move"]) func `a head is read in full if there is a reason`(
        reason: String
    ) throws {
        let reader = try Reader()
        switch reason {
        case "age": reader.now = reader.now.advanced(by: RecentHeads.duration)
        case "catching up": reader.handle(.viewChanged(try Self.view(standing: Standing(doubted: .all(of: 32)))))
        default: reader.handle(.viewChanged(try Self.view(holders: 2)))
        }
        #expect(reader.read()[.load] == 1)
    }

    @Test func `heads are kept up to a limit of bytes, and only for reads of a majority`() {
        var heads = RecentHeads()
        heads.remember(Self.copy(round: 1, byteCount: RecentHeads.byteLimit), hash: 1, as: Self.key, at: .zero)
        #expect(heads.head(for: Self.get, at: .zero) == nil)
        // A head that is replaced gives its room back.
        let large = Self.copy(round: 1, byteCount: RecentHeads.byteLimit / 2)
        for hash: UInt64 in 1...2 { heads.remember(large, hash: hash, as: Self.key, at: .zero) }
        #expect(heads.head(for: Self.get, at: .zero)?.hash == 2)
        let ofAll = GetRequest(key: Self.key, options: RequestOptions(read: .all, sloppy: false))
        #expect(heads.head(for: ofAll, at: .zero) == nil)
    }
}
