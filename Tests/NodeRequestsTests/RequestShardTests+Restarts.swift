import Causality
import Coordinator
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing

extension RequestShardTests {
    static func merges(_ effects: [RequestEffect]) -> [CallID] {
        effects.compactMap { effect in
            switch effect {
            case .store(let call, .merge), .store(let call, .replicate): call
            default: nil
            }
        }
    }

    static func calls(_ effects: [RequestEffect]) -> [CallID] {
        effects.compactMap { if case .send(.store, _, let call) = $0 { call } else { nil } }
    }

    @Test func `after a restart, the coordinator's own copy reports again, because it may have become a holder`() throws
    {
        var run = try Run()
        let (own, others, _) = try run.beginWrite()
        _ = run.receive(.committed(own, nil))
        _ = run.receive(.replicaResponse(others[0], .differentView(.zero)))
        let again = run.wait(.milliseconds(100))
        let merge = try #require(Self.merges(again).first)
        let dot = Dot(actor: ActorID(node: Self.ids[0], epoch: 1), counter: 1)
        var effects = run.receive(.prepared(merge, .written(object: Object(), dot: dot)))
        effects += run.receive(.committed(merge, nil))
        effects += run.receive(.replicaResponse(try #require(Self.calls(again).first), .stored(durable: true)))
        #expect(Self.replies(effects).isEmpty)
        effects = run.receive(.replicaResponse(try #require(Self.calls(again).last), .failed))
        let outcomes = Self.replies(effects).map { reply -> RequestFailure.Outcome? in
            if case .failed(let failure) = reply { failure.outcome } else { nil }
        }
        #expect(outcomes == [.unknown])
    }

    @Test func `a write that its store has rejected counts again after a restart`() throws {
        var run = try Run()
        let (_, others, _) = try run.beginWrite()
        _ = run.receive(.replicaResponse(others[0], .differentView(.zero)))
        let second = run.wait(.milliseconds(100))
        _ = run.receive(.prepared(try #require(Self.merges(second).first), .refused(.busy)))
        _ = run.receive(.replicaResponse(try #require(Self.calls(second).first), .differentView(.zero)))
        let third = run.wait(.milliseconds(200))
        var effects = run.receive(.committed(try #require(Self.merges(third).first), nil))
        effects += run.receive(.replicaResponse(try #require(Self.calls(third).first), .stored(durable: true)))
        guard case .written? = Self.replies(effects).first else {
            Issue.record("two of three copies are stored, and the response is \(Self.replies(effects))")
            return
        }
    }

    @Test func `a request that waits for a new view uses it at once`() throws {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: nil, sloppy: true)
        _ = run.receive(.replicaResponse(other.call, .differentView(.zero)))
        let view = try Run.view(members: 2)
        let epochs = run.receive(.viewChanged(view)).compactMap { effect in
            if case .send(.read(_, let placement, _, _), _, _) = effect { placement.epoch } else { nil }
        }
        #expect(epochs == [view.ring.epoch])
    }

    @Test func `a shard without requests has no deadline`() throws {
        var run = try Run()
        let other = try Self.beginRead(&run, finding: Self.object)
        #expect(run.shard.nextDeadline != nil)
        _ = run.receive(.replicaResponse(other.call, .same))
        #expect(run.shard.workCount == 0 && run.shard.nextDeadline == nil)
    }

    @Test(arguments: [false, true])
    func `a replica reports whether the commits of its store are durable`(isDurable: Bool) throws {
        var run = try Run()
        var configuration = ShardConfiguration()
        configuration.isDurable = isDurable
        run.shard = RequestShard(configuration: configuration, view: try Run.view())
        let store = PeerRequest.store(key: ByteBuffer(string: "key"), object: Self.object, purpose: .repair)
        let began = run.receive(.replicaRequest(store, from: .connection(1, requestID: 2)))
        let answers = run.receive(.committed(try #require(Self.merges(began).first), nil)).compactMap { effect in
            if case .answerPeer(let response, _) = effect { response } else { nil }
        }
        #expect(answers == [.stored(durable: isDurable)])
    }
}
