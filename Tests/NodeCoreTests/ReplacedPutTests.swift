import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Storage
import Testing

@testable import NodeCore

/// One shard on the first of three nodes, whose forwarded put meets replicas that know more.
@Suite struct ReplacedPutTests {
    private static let key = ByteBuffer(string: "key")
    private static let value = Sibling.Content.value(key, contentType: "")
    private static let own = ActorID(node: RequestShardTests.ids[0], epoch: 1)
    private static let other = ActorID(node: RequestShardTests.ids[1], epoch: 1)
    private static let peer = Caller.connection(1, requestID: 1)

    private struct Run: ~Copyable {
        var shard: RequestShard
        var now = Instant.zero
        /// The object that the store has made of the put.
        var first = Object()
        let dot: Dot
        var responses: [PeerResponse] = []
        /// The calls to the own store and to other nodes that have no answers yet.
        var stores: [CallID] = []
        var sends: [CallID] = []
        var loads: [CallID] = []

        init() throws {
            shard = RequestShard(configuration: ShardConfiguration(), view: try RequestShardTests.Run.view())
            dot = first.write(value, timestamp: .zero, seeing: .everythingHere, as: own)
        }

        var placement: PlacementView {
            ReplicaPlan(view: shard.view, token: shard.view.ring.tokenSpace.token(of: key), down: DownNodes()).placement
        }

        var success: PeerResponse {
            .coordinated(.written(dot: dot, object: nil), at: NodeTime(bootID: 0, instant: now))
        }

        var outcome: RequestFailure.Outcome? {
            if case .coordinated(.failed(let failure), _) = responses.first { failure.outcome } else { nil }
        }

        /// The object after a later put of the same coordinator.
        var later: Object {
            var object = first
            object.write(value, timestamp: .zero, seeing: .everythingHere, as: own)
            return object
        }

        mutating func handle(_ event: RequestEvent?) {
            var effects = Effects<RequestEffect>()
            if let event {
                shard.handle(event, at: now, into: &effects)
            } else {
                shard.handleAlarms(at: now, into: &effects)
            }
            for effect in effects.takeAll() {
                if case .answerPeer(let response, _) = effect { responses.append(response) }
                if case .store(let call, .write) = effect { stores.append(call) }
                if case .send(_, _, let call) = effect { sends.append(call) }
                if case .load(let call, _, _, _) = effect { loads.append(call) }
            }
        }

        mutating func begin(_ options: RequestOptions = RequestOptions()) {
            let put = PutRequest(key: key, content: value, options: options)
            handle(.replicaRequest(.coordinate(.plain(put), view: placement, lease: nil), from: peer))
        }

        /// Lets the store make an object, and both other replicas give the same answer to it.
        mutating func write(_ object: Object, failure: StorageFailure? = nil, answer: PeerResponse) throws {
            let (call, dot) = (stores.popLast(), object.siblings.last?.dot)
            handle(.prepared(try #require(call), .written(object: object, dot: try #require(dot))))
            handle(.committed(try #require(call), failure))
            for call in exchange(&sends, with: []) { handle(.replicaResponse(call, answer)) }
        }

        /// Answers all reads with a copy, and returns their number.
        @discardableResult
        mutating func answerReads(with copy: Object) -> Int {
            let (local, remote) = (exchange(&loads, with: []), exchange(&sends, with: []))
            for call in local { handle(.loaded(call, .success(copy))) }
            for call in remote { handle(.replicaResponse(call, .copy(copy))) }
            return local.count + remote.count
        }
    }

    private var foreign: Object {
        var object = Object()
        object.write(Self.value, timestamp: .zero, seeing: .everythingHere, as: Self.other)
        return object
    }

    @Test func `a refused put succeeds by a read of a majority, even if its W is less`() throws {
        var run = try Run()
        run.begin(RequestOptions(write: .one))
        try run.write(run.first, failure: .full, answer: .replaced)
        let count = run.answerReads(with: run.later)
        #expect(count == 2)
        #expect(run.responses == [run.success] && run.shard.workCount == 0)
    }

    @Test func `a stopping node says farewell only after the outcome of a refused put`() throws {
        var run = try Run()
        run.begin()
        try run.write(run.first, answer: .replaced)
        run.shard.isStopping = true
        #expect(run.shard.farewell(at: run.now) == nil)
        run.answerReads(with: run.later)
        #expect(run.shard.farewell(at: run.now) != nil)
    }

    @Test func `a read of a key with a register does not show that a refused put has succeeded`() throws {
        var run = try Run()
        run.begin()
        try run.write(run.first, answer: .replaced)
        var copy = run.later
        copy.merge(Object(promising: Ballot(generation: .first, round: 1, bootID: 1, attempt: 1)))
        run.answerReads(with: copy)
        #expect(run.outcome == .unknown)
    }

    @Test func `a refused put is read again while a later put has yet to replace what both have missed`() throws {
        var run = try Run()
        run.begin()
        try run.write(run.first, answer: .replaced)
        var copy = run.later
        copy.merge(foreign)
        run.answerReads(with: copy)
        #expect(run.responses == [])
        let alarm = run.shard.nextDeadline
        run.now = try #require(alarm)
        run.handle(nil)
        copy.write(Self.value, timestamp: .zero, seeing: .everythingHere, as: Self.own)
        run.answerReads(with: copy)
        #expect(run.responses == [run.success] && run.shard.workCount == 0)
    }

    @Test func `a put whose second write has become a tombstone responds with its first dot`() throws {
        var run = try Run()
        run.begin()
        try run.write(run.first, answer: .storedButUnseen(foreign))
        var second = run.later
        second.write(.tombstone, timestamp: .zero, seeing: .seen(foreign.context), as: Self.own)
        try run.write(second, answer: .stored(durable: true))
        #expect(run.responses == [run.success])
    }
}
