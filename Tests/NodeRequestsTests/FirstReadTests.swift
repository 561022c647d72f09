import Causality
import Coordinator
import Hashing
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing

/// Writes without a context at a shard that is in doubt, and so reads first. It is on one of three nodes.
@Suite struct FirstReadTests {
    private typealias Run = RequestShardTests.Run

    private static let value = Sibling.Content.value(ByteBuffer(string: "1"), contentType: "")
    private static let actor = ActorID(node: RequestShardTests.ids[0], epoch: 1)

    private static func written() -> (object: Object, dot: Dot) {
        var object = Object()
        let dot = object.write(value, timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere, as: actor)
        return (object, dot)
    }

    private static func writes(_ effects: [RequestEffect]) -> [(call: CallID, write: ClientWrite)] {
        effects.compactMap { if case .store(let call, .write(let write)) = $0 { (call, write) } else { nil } }
    }

    private static func sends(_ effects: [RequestEffect]) -> [CallID] {
        effects.compactMap { if case .send(_, _, let call) = $0 { call } else { nil } }
    }

    private static func loads(_ effects: [RequestEffect]) -> [CallID] {
        effects.compactMap { if case .load(let call, _, _, _) = $0 { call } else { nil } }
    }

    /// Begins a put of a key whose first owner is the shard's node.
    private static func put(_ run: inout Run, _ options: RequestOptions = RequestOptions()) throws -> [RequestEffect] {
        let key = try run.ownKey()
        return run.receive(.request(.put(PutRequest(key: key, content: value, options: options)), from: .client(1)))
    }

    private static func run(isInDoubt: Bool) throws -> Run {
        var run = try Run()
        if isInDoubt {
            _ = run.receive(.lost(RequestShardTests.ids[2]))
            _ = run.receive(.reached(RequestShardTests.ids[2]))
        }
        return run
    }

    /// Returns the write that the store gets after a first read that only this node has answered.
    private static func writeAfterSilence(_ run: inout Run) throws -> (call: CallID, write: ClientWrite) {
        var effects = run.receive(.loaded(try #require(loads(try put(&run)).first), .success(nil)))
        for _ in 0..<24 { effects += run.wait(.milliseconds(100)) }
        // No fallback could take the place of the others, so the read has half of the five seconds.
        #expect(writes(effects).isEmpty)
        return try #require(writes(run.wait(.milliseconds(100))).first)
    }

    @Test func `after a read without a quorum, a write must not replace an atomic one`() throws {
        var run = try Self.run(isInDoubt: true)
        let write = try Self.writeAfterSilence(&run).write
        #expect(write.lacksMajority)
    }

    @Test func `after a read without a quorum, the replicas report what the write has not seen`() throws {
        var run = try Self.run(isInDoubt: true)
        let (call, (object, dot)) = (try Self.writeAfterSilence(&run).call, Self.written())
        let asked: [Bool] = run.receive(.prepared(call, .written(object: object, dot: dot))).compactMap { effect in
            if case .send(.store(_, _, .write(let view), _), _, _) = effect { view.asksForUnseen } else { nil }
        }
        #expect(asked == [true, true])
    }

    @Test func `after one report, writes read first, although the reported one still waits for a replica`() throws {
        var run = try Self.run(isInDoubt: false)
        let (call, (object, dot)) = (try #require(Self.writes(try Self.put(&run)).first).call, Self.written())
        let others = Self.sends(run.receive(.prepared(call, .written(object: object, dot: dot))))
        _ = run.receive(.replicaResponse(others[0], .storedButUnseen))
        let next = try Self.put(&run)
        #expect(Self.writes(next).isEmpty && Self.loads(next).count == 1)
    }

    @Test func `a write of a key with an atomic write still waits for a majority after a restart`() throws {
        var run = try Self.run(isInDoubt: false)
        var (object, vote) = (Object(promising: Ballot.zero.next(in: .first, bootID: 1, attempt: 1)), Vote())
        vote.position = Vote.Position(object.promise)
        vote.advance(to: Self.written().object)
        object.cast(vote)
        let dot = object.write(Self.value, timestamp: .zero, seeing: .everythingHere, as: Self.actor)
        let call = try #require(Self.writes(try Self.put(&run, RequestOptions(write: .one))).first).call
        let others = Self.sends(run.receive(.prepared(call, .written(object: object, dot: dot))))
        _ = run.receive(.replicaResponse(others[0], .differentView(.zero)))
        let again = run.wait(.milliseconds(100))
        let early = run.receive(.committed(try #require(RequestShardTests.merges(again).first), nil))
        #expect(RequestShardTests.replies(early).isEmpty)
        let late = run.receive(.replicaResponse(try #require(Self.sends(again).first), .stored(durable: true)))
        #expect(RequestShardTests.replies(late).map(\.dot) == [dot])
    }
}
