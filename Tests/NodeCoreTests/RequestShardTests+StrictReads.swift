import Causality
import Coordinator
import Hashing
import NodeCore
import Ring
import StateMachines
import Storage
import Testing

extension RequestShardTests {
    /// An object with one value, which the third node has written.
    static let object: Object = {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: "1"), contentType: ""), expiry: 0, timestamp: HybridTimestamp(milliseconds: 1),
            seeing: .everythingHere, as: ActorID(node: ids[2], epoch: 1))
        return object
    }()

    static func replies(_ effects: [ShardEffect]) -> [Response] {
        effects.compactMap { if case .reply(let response, _) = $0 { response } else { nil } }
    }

    /// Begins a read with R = 2, and returns its calls to the local store and to the other replica.
    static func beginRead(_ run: inout Run, sloppy: Bool = false) throws -> (own: CallID, other: CallID) {
        let get = GetRequest(key: ByteBuffer(string: "key"), options: RequestOptions(sloppy: sloppy))
        let began = run.receive(.request(.get(get), from: .client(1)))
        let loads: [CallID] = began.compactMap { if case .load(let call, _, _) = $0 { call } else { nil } }
        let reads: [CallID] = began.compactMap { if case .send(.read, _, let call) = $0 { call } else { nil } }
        return (try #require(loads.first), try #require(reads.first))
    }

    @Test func `a strict read replies once the stale replica has stored the result`() throws {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run)
        _ = run.receive(.loaded(own, .success(Self.object)))
        let sent = run.receive(.replicaResponse(other, .copy(nil)))
        #expect(Self.replies(sent).isEmpty)
        let stores: [CallID] = sent.compactMap { effect in
            guard case .send(.store(_, Self.object, .write, _), _, let call) = effect else { return nil }
            return call
        }
        #expect(stores == [other])
        let answered = run.receive(.replicaResponse(other, .stored(durable: true)))
        #expect(Self.replies(answered) == [.found(Self.object)])
        #expect(run.shard.workCount == 0)
    }

    @Test func `a strict read waits for the local store, and ignores a commit after a rejection`() throws {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run)
        _ = run.receive(.loaded(own, .success(nil)))
        let stored = run.receive(.replicaResponse(other, .copy(Self.object)))
        #expect(stored.contains { if case .store(own, .merge(_, _, Self.object, _)) = $0 { true } else { false } })
        var effects = run.receive(.prepared(own, .refused(.busy)))
        let next: [CallID] = effects.compactMap { effect in
            if case .send(.store, _, let call) = effect { call } else { nil }
        }
        effects += run.receive(.committed(own, nil))
        #expect(Self.replies(stored + effects).isEmpty)
        let third = try #require(next.first)
        #expect(third != own && third != other)
        effects = run.receive(.replicaResponse(third, .stored(durable: true)))
        #expect(Self.replies(effects) == [.found(Self.object)])

        var committing = try Run()
        let again = try Self.beginRead(&committing)
        _ = committing.receive(.loaded(again.own, .success(nil)))
        _ = committing.receive(.replicaResponse(again.other, .copy(Self.object)))
        let committed = committing.receive(.committed(again.own, nil))
        #expect(Self.replies(committed) == [.found(Self.object)])
    }

    /// A slow disk returns the local copy only after the store has rejected the written-back result.
    @Test func `a strict read does not write back again to a local store that has rejected the result`() throws {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run)
        let asked = run.wait(.milliseconds(300))
        let third: [CallID] = asked.compactMap { if case .send(.read, _, let call) = $0 { call } else { nil } }
        _ = run.receive(.replicaResponse(other, .copy(Self.object)))
        var effects = run.receive(.replicaResponse(try #require(third.first), .copy(nil)))
        effects += run.wait(.milliseconds(300))
        #expect(effects.contains { if case .store(own, .merge) = $0 { true } else { false } })
        effects = run.receive(.prepared(own, .refused(.busy)))
        effects += run.receive(.loaded(own, .success(nil)))
        #expect(!effects.contains { if case .store = $0 { true } else { false } })
        // This is the commit of the batch that lacks the result.
        effects += run.receive(.committed(own, nil))
        #expect(Self.replies(effects).isEmpty)
    }

    @Test func `a strict read writes back to the local store only if the node's view of the partition has not changed`()
        throws
    {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run)
        _ = run.receive(.loaded(own, .success(nil)))
        _ = run.receive(.viewChanged(try Run.view(holders: 2)))
        let effects = run.receive(.replicaResponse(other, .copy(Self.object)))
        #expect(!effects.contains { if case .store = $0 { true } else { false } })
        #expect(Self.replies(effects).isEmpty)
        let again = run.wait(.milliseconds(100))
        #expect(again.contains { if case .load = $0 { true } else { false } })
        #expect(run.shard.workCount == 1)
    }

    @Test func `if a replica does not confirm the result of a strict read, another can, until the deadline`() throws {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run)
        _ = run.receive(.loaded(own, .success(Self.object)))
        _ = run.receive(.replicaResponse(other, .copy(nil)))
        let sent = run.wait(.milliseconds(300))
        let third: [CallID] = sent.compactMap { effect in
            if case .send(.store, _, let call) = effect { call } else { nil }
        }
        #expect(third.count == 1)
        let effects = run.receive(.replicaResponse(try #require(third.first), .stored(durable: true)))
        #expect(Self.replies(effects) == [.found(Self.object)])

        var late = try Run()
        let calls = try Self.beginRead(&late)
        _ = late.receive(.loaded(calls.own, .success(Self.object)))
        _ = late.receive(.replicaResponse(calls.other, .copy(nil)))
        let expired = late.wait(.milliseconds(300)) + late.wait(.milliseconds(300)) + late.wait(.seconds(10))
        guard case .failed(.timeout(2, 1, let missing, .notApplied))? = Self.replies(expired).first else {
            Issue.record("\(expired)")
            return
        }
        #expect(missing.count == 2, "both replicas that did not confirm the result")
        #expect(late.shard.workCount == 0)
    }

    @Test func `a strict read restarts if a replica disagrees about the partition when the result is written back`()
        throws
    {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run)
        _ = run.receive(.loaded(own, .success(Self.object)))
        _ = run.receive(.replicaResponse(other, .copy(nil)))
        let effects = run.receive(.replicaResponse(other, .differentView(.zero)))
        #expect(Self.replies(effects).isEmpty)
        let again = run.receive(.viewChanged(try Run.view(unreachable: [])))
        #expect(again.contains { if case .load = $0 { true } else { false } })
        #expect(run.shard.workCount == 1)
        #expect(
            Self.replies(run.receive(.replicaResponse(other, .stored(durable: true)))).isEmpty,
            "the confirmation belongs to the first attempt")
    }

    @Test(arguments: [1, 2])
    func `a strict read counts a holder that catches up once another has disagreed for as long as a slow one may take`(
        catchingUp: Int
    ) throws {
        var run = try Run()
        let get = GetRequest(key: ByteBuffer(string: "key"), options: RequestOptions(sloppy: false))
        let unvouched = ReplicaResponse.coordinated(.absent, at: nil)
        var effects = run.receive(.request(.get(get), from: .client(1)))
        while Self.replies(effects).isEmpty, run.shard.workCount > 0 {
            switch effects.isEmpty ? nil : effects.removeFirst() {
            case .load(let call, _, _):
                effects += run.receive(.loaded(call, .success(nil)))
            case .send(.read, let node, let call):
                let answer: ReplicaResponse = node == Self.ids[catchingUp] ? unvouched : .differentView(.zero)
                effects += run.receive(.replicaResponse(call, answer))
            case nil:
                effects = run.wait(.milliseconds(5))
            default:
                break
            }
        }
        let patience = ShardConfiguration().fallbackDelay
        #expect(Self.replies(effects) == [.absent])
        #expect((patience..<2 * patience).contains(run.now.nanoseconds))
    }

    @Test func `a sloppy read replies before it repairs replicas`() throws {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run, sloppy: true)
        _ = run.receive(.loaded(own, .success(Self.object)))
        let effects = run.receive(.replicaResponse(other, .copy(nil)))
        #expect(Self.replies(effects) == [.found(Self.object)])
        #expect(effects.contains { if case .send(.store(_, _, .repair, _), _, .ignored) = $0 { true } else { false } })
    }

    @Test func `a read repairs its coordinator's own copy too`() throws {
        var run = try Run()
        let (own, other) = try Self.beginRead(&run, sloppy: true)
        _ = run.receive(.loaded(own, .success(nil)))
        let effects = run.receive(.replicaResponse(other, .copy(Self.object)))
        #expect(
            effects.contains { if case .store(.ignored, .merge(_, _, Self.object, _)) = $0 { true } else { false } })
    }
}
