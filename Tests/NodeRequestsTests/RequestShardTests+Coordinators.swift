import Causality
import Coordinator
import Hashing
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing

extension RequestShardTests {
    /// Returns a write that goes to the store at once, also at another coordinator than the first owner.
    private static func putWithContext(_ index: Int) -> PutRequest {
        PutRequest(
            key: ByteBuffer(string: "key-\(index)"), content: .value(ByteBuffer(string: "1"), contentType: ""),
            seeing: .seen(CausalContext()))
    }

    @Test func `if a coordinator is busy, the next one takes over; if all are busy, so is the response`()
        throws
    {
        var run = try Run()
        for index in 0... {
            let put = Self.putWithContext(index)
            let began = run.receive(.request(.put(put), from: .client(UInt64(index))))
            guard case .send(.coordinate, let first, let call)? = began.first else { continue }
            let busy = PeerResponse.coordinated(.failed(.busy(retryAfterMilliseconds: 5)), at: nil)
            var effects = run.receive(.replicaResponse(call, busy))
            // The next coordinator is this node, or the third node and then this one.
            if case .send(.coordinate, let second, let next)? = effects.first {
                #expect(second != first)
                effects = run.receive(.replicaResponse(next, .busy))
            }
            guard case .store(let own, .write)? = effects.first else {
                Issue.record("no node takes over: \(effects)")
                return
            }
            let refused = run.receive(.prepared(own, .refused(.busy)))
            guard case .reply(.failed(.busy), _)? = refused.last else {
                Issue.record("\(refused)")
                return
            }
            return
        }
    }

    @Test func `a node that is stopping leaves the writes of its own clients to others`() throws {
        var run = try Run()
        run.shard.isStopping = true
        for index in 0..<64 {
            let put = PutRequest(
                key: ByteBuffer(string: "key-\(index)"), content: .value(ByteBuffer(), contentType: ""))
            let effects = run.receive(.request(.put(put), from: .client(UInt64(index))))
            if case .send? = effects.first {} else { Issue.record("\(effects)") }
        }
    }

    static let storageFailure = RequestFailure.storage("no space", outcome: .notApplied)

    /// The client uses this node's API, or the nodes' own protocol.
    @Test(arguments: [Caller.client(7), .connection(7, requestID: 8)])
    func `a write that a store rejects goes to each other owner once`(_ client: Caller) throws {
        var run = try Run()
        var found = 0
        for index in 0..<64 {
            let put = Self.putWithContext(index)
            var effects = run.receive(.request(.put(put), from: client))
            var asked: [NodeID] = []
            while Self.replies(effects).isEmpty, asked.count < 8 {
                switch effects.first {
                case .send(.coordinate, let node, let call)?:
                    asked.append(node)
                    effects = run.receive(.replicaResponse(call, .coordinated(.failed(Self.storageFailure), at: nil)))
                case .store(let call, .write)?:
                    asked.append(Self.ids[0])
                    effects = run.receive(.prepared(call, .refused(.storage(.full))))
                default:
                    Issue.record("\(effects)")
                    return
                }
            }
            #expect(Set(asked) == Set(Self.ids.prefix(3)) && asked.count == 3)
            guard case .reply(.failed(.storage(_, outcome: .notApplied)), client)? = effects.last else {
                Issue.record("\(effects)")
                return
            }
            found += asked.first == Self.ids[0] ? 1 : 0
        }
        #expect(found > 0)
        #expect(run.shard.workCount == 0)
    }

    @Test func `the retry delay of a busy response is that of this node, and not the peer's`() throws {
        var run = try Run()
        for index in 0..<64 {
            let put = Self.putWithContext(index)
            var effects = run.receive(.request(.put(put), from: .client(1)))
            while Self.replies(effects).isEmpty {
                switch effects.first {
                case .send(.coordinate, _, let call)?:
                    let busy = PeerResponse.coordinated(.failed(.busy(retryAfterMilliseconds: .max)), at: nil)
                    effects = run.receive(.replicaResponse(call, busy))
                case .store(let call, .write)?:
                    effects = run.receive(.prepared(call, .refused(.busy)))
                default:
                    Issue.record("\(effects)")
                    return
                }
            }
            let wanted = ShardConfiguration().retryAfterMilliseconds
            #expect(Self.replies(effects) == [.failed(.busy(retryAfterMilliseconds: wanted))])
        }
    }

    @Test func `a write that a peer rejected is coordinated on this node only with the current view`() throws {
        var found = 0
        for index in 0..<64 {
            var run = try Run()
            let put = Self.putWithContext(index)
            let began = run.receive(.request(.put(put), from: .client(1)))
            guard case .send(.coordinate(_, let old, _), let first, let call)? = began.first else { continue }
            let new = try Run.view(holders: 2)
            _ = run.receive(.viewChanged(new))
            let answered = run.receive(.replicaResponse(call, .coordinated(.failed(Self.storageFailure), at: nil)))
            switch answered.first {
            case .send(.coordinate(_, let placement, _), let node, _)? where node == first:
                // The write restarted, because this node was the next coordinator.
                #expect(placement != old)
                found += 1
            case .send(.coordinate(_, let placement, _), _, _)?:
                #expect(placement == old)
            case .store(let own, .write)?:
                let sent = run.receive(
                    .prepared(own, .written(object: Self.object, dot: Self.object.siblings[0].dot)))
                for case .send(.store(_, _, .write(let placement), _), _, _) in sent {
                    #expect(placement != old)
                    found += 1
                }
            default:
                Issue.record("\(answered)")
            }
        }
        #expect(found > 0)
    }

    @Test(arguments: [Precondition.none, .absent])
    func `a fallback does not coordinate a write with a precondition`(_ precondition: Precondition) throws {
        var run = try Run(members: 4)
        var fallbacks = 0
        for index in 0..<64 {
            var put = Self.putWithContext(index)
            put.precondition = precondition
            var effects = run.receive(.request(.put(put), from: .client(1)))
            var asked = 0
            while Self.replies(effects).isEmpty, asked < 8 {
                asked += 1
                switch effects.first {
                case .send(.coordinate, _, let call)?:
                    effects = run.receive(.replicaResponse(call, .busy))
                case .store(let call, .write)?:
                    effects = run.receive(.prepared(call, .refused(.storage(.full))))
                default:
                    Issue.record("\(effects)")
                    return
                }
            }
            fallbacks += asked > 3 ? 1 : 0
        }
        #expect(precondition == .none ? fallbacks == 64 : fallbacks == 0)
    }

    @Test func `a coordinator of a forwarded write returns its storage failure instead of forwarding the write again`()
        throws
    {
        var run = try Run()
        let view = try Run.view(unreachable: [])
        let put = PutRequest(
            key: try run.ownKey(), content: .value(ByteBuffer(string: "1"), contentType: ""))
        let replicas = view.ring.replicas(of: view.ring.partition(of: Token(key: put.key)))
        let placement = PlacementView(epoch: view.ring.epoch, fingerprint: replicas.fingerprint)
        let caller = Caller.connection(1, requestID: 2)
        let began = run.receive(.replicaRequest(.coordinate(.plain(put), view: placement, lease: nil), from: caller))
        guard case .store(let call, .write)? = began.first else {
            Issue.record("\(began)")
            return
        }
        let refused = run.receive(.prepared(call, .refused(.storage(.full))))
        guard case .answerPeer(.coordinated(.failed(.storage(_, outcome: .notApplied)), _), caller)? = refused.last
        else {
            Issue.record("\(refused)")
            return
        }
        #expect(run.shard.workCount == 0)
    }

    @Test func `if a coordinator disagrees and is then lost, exactly one other takes over`() throws {
        var found = 0
        for index in 0..<64 where found < 2 {
            var run = try Run()
            let put = Self.putWithContext(index)
            let began = run.receive(.request(.put(put), from: .client(1)))
            guard case .send(.coordinate, let first, let call)? = began.first else { continue }
            _ = run.receive(.replicaResponse(call, .differentView(.zero)))
            guard case .send(.coordinate, _, _)? = run.receive(.lost(first)).first else { continue }
            found += 1
            let again = run.wait(.milliseconds(30)) + run.receive(.viewChanged(try Run.view(unreachable: [])))
            let isGivenTwice = again.contains { effect in
                switch effect {
                case .send(.coordinate, _, _), .store(_, .write): true
                default: false
                }
            }
            #expect(!isGivenTwice)
        }
        #expect(found == 2)
    }

    @Test func `a coordinator that keeps disagreeing is replaced`() throws {
        for index in 0..<64 {
            var run = try Run()
            let put = Self.putWithContext(index)
            let began = run.receive(.request(.put(put), from: .client(1)))
            guard case .send(.coordinate, let first, let call)? = began.first else { continue }
            _ = run.receive(.replicaResponse(call, .differentView(.zero)))
            let next = run.wait(.milliseconds(30)).contains { effect in
                switch effect {
                case .send(.coordinate, let node, _): node != first
                case .store(_, .write): true
                default: false
                }
            }
            #expect(next)
            return
        }
        Issue.record("no key has another coordinator")
    }

    @Test(arguments: [true, false])
    func `if the local copy is damaged, a write is based on the copies of the other replicas`(isAnswered: Bool) throws {
        var run = try Run()
        for index in 0... {
            let put = PutRequest(
                key: ByteBuffer(string: "key-\(index)"), content: .value(ByteBuffer(string: "1"), contentType: ""))
            let began = run.receive(.request(.put(put), from: .client(UInt64(index))))
            guard case .store(let call, .write(let first))? = began.last else { continue }
            #expect(first.recovered == nil)
            var effects = run.receive(.prepared(call, .refused(.storage(.damaged))))
            for effect in effects {
                switch effect {
                case .load(let own, _, _, _): effects += run.receive(.loaded(own, .failure(.damaged)))
                case .send(.read, _, let other):
                    effects += run.receive(.replicaResponse(other, isAnswered ? .copy(Self.object) : .failed))
                default: break
                }
            }
            for case .send(.read, _, let other) in effects {
                effects += run.receive(.replicaResponse(other, isAnswered ? .copy(Self.object) : .failed))
            }
            let writes = effects.compactMap { effect -> ClientWrite? in
                if case .store(_, .write(let write)) = effect { write } else { nil }
            }
            #expect(writes.map(\.recovered) == [isAnswered ? Self.object : Object()])
            return
        }
    }
}
