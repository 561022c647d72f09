import Causality
import Coordinator
import Hashing
import NodeRequests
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

    static func replies(_ effects: [RequestEffect]) -> [KeyResponse] {
        effects.compactMap { if case .reply(let response, _) = $0 { response } else { nil } }
    }

    static func loads(_ effects: [RequestEffect]) -> [CallID] {
        effects.compactMap { if case .load(let call, _, _, _) = $0 { call } else { nil } }
    }

    private static func reads(_ effects: [RequestEffect]) -> [(node: NodeID, call: CallID)] {
        effects.compactMap { if case .send(.read, let node, let call) = $0 { (node, call) } else { nil } }
    }

    /// Returns the calls that write the object back to other nodes.
    private static func writeBacks(_ effects: [RequestEffect]) -> [(node: NodeID, call: CallID)] {
        effects.compactMap { effect in
            if case .send(.store(_, Self.object, .write, _), let node, let call) = effect { (node, call) } else { nil }
        }
    }

    /// Begins a read with R = 2, lets the local store return a copy, and returns the call to the other replica.
    static func beginRead(_ run: inout Run, finding copy: Object?, sloppy: Bool = false) throws -> (
        node: NodeID, call: CallID
    ) {
        let get = GetRequest(key: ByteBuffer(string: "key"), options: RequestOptions(sloppy: sloppy))
        var effects = run.receive(.request(.get(get), from: .client(1)))
        let own = try #require(loads(effects).first)
        effects += run.receive(.loaded(own, .success(copy)))
        try #require(reads(effects).count == 1)
        return reads(effects)[0]
    }

    @Test func `a strict read replies once the stale replica has stored the result`() throws {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: Self.object)
        let sent = run.receive(.replicaResponse(other.call, .copy(nil)))
        #expect(Self.replies(sent).isEmpty)
        let stores = Self.writeBacks(sent)
        try #require(stores.map(\.node) == [other.node])
        let answered = run.receive(.replicaResponse(stores[0].call, .stored(durable: true)))
        #expect(Self.replies(answered) == [.found(Self.object)])
        #expect(run.remainingWork() == 0)
    }

    @Test func `a strict read waits for the local store, and ignores a commit after a rejection`() throws {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: nil)
        let stored = run.receive(.replicaResponse(other.call, .copy(Self.object)))
        #expect(stored.contains { if case .store(_, .merge(_, _, Self.object, _)) = $0 { true } else { false } })
        let own = try #require(Self.merges(stored).first)
        var effects = run.receive(.prepared(own, .refused(.busy)))
        let third = try #require(Self.writeBacks(effects).first)
        effects += run.receive(.committed(own, nil))
        #expect(Self.replies(stored + effects).isEmpty)
        #expect(third.node != Self.ids[0] && third.node != other.node)
        effects = run.receive(.replicaResponse(third.call, .stored(durable: true)))
        #expect(Self.replies(effects) == [.found(Self.object)])

        var committing = try Run()
        let again = try Self.beginRead(&committing, finding: nil)
        let merges = Self.merges(committing.receive(.replicaResponse(again.call, .copy(Self.object))))
        let committed = committing.receive(.committed(try #require(merges.first), nil))
        #expect(Self.replies(committed) == [.found(Self.object)])
    }

    /// A slow disk returns the local copy only after the store has rejected the written-back result.
    @Test func `a strict read does not write back again to a local store that has rejected the result`() throws {
        var run = try Run()
        let get = GetRequest(key: ByteBuffer(string: "key"), options: RequestOptions(sloppy: false))
        let loads = Self.loads(run.receive(.request(.get(get), from: .client(1))))
        let others = Self.reads(run.wait(.milliseconds(300)))
        try #require(loads.count == 1 && others.count == 2)
        _ = run.receive(.replicaResponse(others[0].call, .copy(Self.object)))
        var effects = run.receive(.replicaResponse(others[1].call, .copy(nil)))
        effects += run.wait(.milliseconds(300))
        let own = try #require(Self.merges(effects).first)
        effects = run.receive(.prepared(own, .refused(.busy)))
        effects += run.receive(.loaded(loads[0], .success(nil)))
        #expect(!effects.contains { if case .store = $0 { true } else { false } })
        // This is the commit of the batch that lacks the result.
        effects += run.receive(.committed(own, nil))
        #expect(Self.replies(effects).isEmpty)
    }

    @Test func `a strict read writes back to the local store only if the node's view of the partition has not changed`()
        throws
    {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: nil)
        _ = run.receive(.viewChanged(try Run.view(holders: 2)))
        let effects = run.receive(.replicaResponse(other.call, .copy(Self.object)))
        #expect(!effects.contains { if case .store = $0 { true } else { false } })
        #expect(Self.replies(effects).isEmpty)
        #expect(Self.loads(run.wait(.milliseconds(100))).count == 1)
        #expect(run.remainingWork() == 1)
    }

    @Test func `if a replica does not confirm the result of a strict read, another can, until the deadline`() throws {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: Self.object)
        _ = run.receive(.replicaResponse(other.call, .copy(nil)))
        let third = Self.writeBacks(run.wait(.milliseconds(300)))
        try #require(third.count == 1)
        let effects = run.receive(.replicaResponse(third[0].call, .stored(durable: true)))
        #expect(Self.replies(effects) == [.found(Self.object)])

        var late = try Run()
        let stale = try Self.beginRead(&late, finding: Self.object)
        _ = late.receive(.replicaResponse(stale.call, .copy(nil)))
        let expired = late.wait(.milliseconds(300)) + late.wait(.milliseconds(300)) + late.wait(.seconds(10))
        guard case .failed(.timeout(2, 1, let missing, .notApplied))? = Self.replies(expired).first else {
            Issue.record("\(expired)")
            return
        }
        #expect(missing.count == 2, "both replicas that did not confirm the result")
        #expect(late.remainingWork() == 0)
    }

    @Test func `a strict read restarts if a replica disagrees about the partition when the result is written back`()
        throws
    {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: Self.object)
        let stores = Self.writeBacks(run.receive(.replicaResponse(other.call, .copy(nil))))
        let store = try #require(stores.first).call
        #expect(Self.replies(run.receive(.replicaResponse(store, .differentView(.zero)))).isEmpty)
        let loads = Self.loads(run.receive(.viewChanged(try Run.view(unreachable: []))))
        try #require(loads.count == 1)
        #expect(
            Self.replies(run.receive(.replicaResponse(store, .stored(durable: true)))).isEmpty,
            "the confirmation belongs to the first attempt")
        let reads = Self.reads(run.receive(.loaded(loads[0], .success(Self.object))))
        let answered = run.receive(.replicaResponse(try #require(reads.first).call, .same))
        #expect(Self.replies(answered) == [.found(Self.object)])
        #expect(run.remainingWork() == 0)
    }

    @Test(arguments: [1, 2])
    func `a strict read counts a holder that catches up once another has disagreed for as long as a slow one may take`(
        catchingUp: Int
    ) throws {
        var run = try Run()
        let get = GetRequest(key: ByteBuffer(string: "key"), options: RequestOptions(sloppy: false))
        let unvouched = PeerResponse.nonVotingCopy(nil)
        var effects = run.receive(.request(.get(get), from: .client(1)))
        while Self.replies(effects).isEmpty, run.shard.workCount > 0 {
            switch effects.isEmpty ? nil : effects.removeFirst() {
            case .load(let call, _, _, _):
                effects += run.receive(.loaded(call, .success(nil)))
            case .send(.read, let node, let call):
                let answer: PeerResponse = node == Self.ids[catchingUp] ? unvouched : .differentView(.zero)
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

    @Test func `in a healthy cluster, a sloppy read of a majority writes back, and asks the third owner`() throws {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: Self.object, sloppy: true)
        let sent = run.receive(.replicaResponse(other.call, .copy(nil)))
        #expect(Self.replies(sent).isEmpty)
        #expect(Self.reads(sent).map(\.node) == Self.ids[1...2].filter { $0 != other.node })
        let stores = Self.writeBacks(sent)
        try #require(stores.map(\.node) == [other.node])
        let answered = run.receive(.replicaResponse(stores[0].call, .stored(durable: true)))
        #expect(Self.replies(answered) == [.found(Self.object)])
    }

    @Test func `while an owner is away, a sloppy read replies before it repairs replicas`() throws {
        var run = try Run()
        _ = run.receive(.viewChanged(try Run.view(unreachable: [Self.ids[2]])))
        let other = try Self.beginRead(&run, finding: Self.object, sloppy: true)
        let effects = run.receive(.replicaResponse(other.call, .copy(nil)))
        #expect(Self.replies(effects) == [.found(Self.object)])
        #expect(effects.contains { if case .send(.store(_, _, .repair, _), _, .ignored) = $0 { true } else { false } })
    }

    @Test func `a read repairs its coordinator's own copy too`() throws {
        var run = try Run()
        _ = run.receive(.viewChanged(try Run.view(unreachable: [Self.ids[2]])))
        let other = try Self.beginRead(&run, finding: nil, sloppy: true)
        let effects = run.receive(.replicaResponse(other.call, .copy(Self.object)))
        #expect(
            effects.contains { if case .store(.ignored, .merge(_, _, Self.object, _)) = $0 { true } else { false } })
    }
}
