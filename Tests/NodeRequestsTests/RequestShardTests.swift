import Causality
import Coordinator
import Hashing
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing

/// Tests of one request shard, on the first of three nodes. All three own and hold every partition, so there are no
/// fallbacks.
@Suite struct RequestShardTests {
    static let ids = (1...4).map { NodeID(high: 0, low: UInt64($0)) }

    /// The other nodes report their time at once if they are asked. `ForwardingTests` has nodes that do not.
    struct Run: ~Copyable {
        var shard: RequestShard
        var effects = Effects<RequestEffect>()
        var now = Instant.zero

        init(members: Int = 3) throws {
            var view = try Self.view(holders: members, members: members)
            if members > 3 {
                // Each node holds exactly the partitions that it owns.
                let owned = RequestShardTests.ids.map { id in
                    (0..<32 as Range<UInt32>).reduce(into: PartitionSet.none(of: 32)) { all, index in
                        if view.ring.ownerIDs(of: PartitionID(index: index)).contains(id) {
                            all.insert(PartitionID(index: index))
                        }
                    }
                }
                view = try Self.view(members: members) { owned[Int($0.low) - 1] }
            }
            shard = RequestShard(configuration: ShardConfiguration(), view: view)
        }

        static func view(
            unreachable: Set<NodeID> = [], holders: Int = 3, members: Int = 3,
            holdings: ((NodeID) -> PartitionSet)? = nil
        ) throws -> ClusterView {
            let ring = try #require(RingConfiguration(partitions: 32, replicas: 3))
            let membership = Membership(
                RequestShardTests.ids.prefix(members).map { id in
                    Member(
                        id: id, name: "\(id.low)", host: "10.0.0.\(id.low)", port: 7400, state: .up,
                        holdings: holdings?(id) ?? (id.low <= holders ? .all(of: 32) : .none(of: 32)),
                        softwareVersion: Member.ownSoftwareVersion)
                })
            return ClusterView(
                ring: HashRing(membership, configuration: ring), own: RequestShardTests.ids[0], unreachable: unreachable
            )
        }

        mutating func receive(_ event: RequestEvent) -> [RequestEffect] {
            shard.receive(event, at: now, into: &effects)
            return takeEffects()
        }

        mutating func wait(_ duration: Duration) -> [RequestEffect] {
            now = now.advanced(by: duration)
            shard.expire(at: now, into: &effects)
            return takeEffects()
        }

        private mutating func takeEffects() -> [RequestEffect] {
            var all: [RequestEffect] = []
            for effect in effects.takeAll() {
                if case .send(.time, let node, let call) = effect {
                    all += receive(.replicaResponse(call, .time(NodeTime(bootID: node.low, instant: now))))
                } else {
                    all.append(effect)
                }
            }
            return all
        }

        /// Returns the number of requests after one more fallback delay, for which a confirmation can outlast its read.
        mutating func remainingWork() -> Int {
            _ = wait(.nanoseconds(ShardConfiguration().fallbackDelay))
            return shard.workCount
        }

        /// Returns a key whose first owner is this node.
        func ownKey() throws -> ByteBuffer {
            let ring = shard.view.ring
            let key = (0..<100).map { ByteBuffer(string: "key-\($0)") }.first {
                ring.ownerIDs(of: ring.partition(of: Token(key: $0))).first == RequestShardTests.ids[0]
            }
            return try #require(key)
        }

        /// Begins a write that this node coordinates, up to the copies that it sends to the two other nodes.
        mutating func beginWrite(_ options: RequestOptions = RequestOptions(), storeTime: Duration? = nil) throws -> (
            own: CallID, others: [CallID], client: Caller
        ) {
            let content = Sibling.Content.value(ByteBuffer(string: "1"), contentType: "")
            let put = PutRequest(key: try ownKey(), content: content, options: options)
            let writes: [CallID] = receive(.request(.put(put), from: .client(1))).compactMap { effect in
                if case .store(let call, .write) = effect { call } else { nil }
            }
            let call = try #require(writes.first)
            if let storeTime { _ = wait(storeTime) }
            var object = Object()
            let dot = object.write(
                content, expiry: 0, timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
                as: ActorID(node: RequestShardTests.ids[0], epoch: 1))
            let others: [CallID] = receive(.prepared(call, .written(object: object, dot: dot))).compactMap { effect in
                if case .send(_, _, let call) = effect { call } else { nil }
            }
            try #require(others.count == 2)
            return (call, others, .client(1))
        }
    }

    @Test func `a write that is stored on this node is never reported as not applied, even if all peers are lost`()
        throws
    {
        var run = try Run()
        let (own, others, client) = try run.beginWrite(RequestOptions(sloppy: false))
        _ = run.receive(.committed(own, nil))
        _ = run.receive(.replicaResponse(others[0], .differentView(.zero)))
        // The write restarts with a new view, in which no peer can be reached.
        var effects = run.receive(.viewChanged(try Run.view(unreachable: Set(Self.ids[1...2]))))
        effects += run.wait(.milliseconds(100)) + run.wait(.seconds(10))

        let outcomes: [RequestFailure.Outcome] = effects.compactMap { effect in
            if case .reply(.failed(let failure), client) = effect { failure.outcome } else { nil }
        }
        #expect(outcomes == [.unknown])
        // There is a hint for each of the other owners.
        let hints = effects.filter { if case .store(_, .hint) = $0 { true } else { false } }
        #expect(hints.count == 2)
        #expect(run.shard.workCount == 0)
    }

    @Test func `silent replicas get their time, and then a fallback, although the own store was slow`() throws {
        var run = try Run(members: 4)
        let delay = Duration.nanoseconds(ShardConfiguration().fallbackDelay)
        _ = try run.beginWrite(storeTime: delay * 2)
        func sends(_ effects: [RequestEffect]) -> Int { effects.count { if case .send = $0 { true } else { false } } }
        #expect(sends(run.wait(delay / 2)) == 0)
        #expect(sends(run.wait(delay / 2)) == 1)
    }

    @Test func `a write that the store has rejected is not acknowledged by the next commit`() throws {
        var run = try Run()
        let (_, others, client) = try run.beginWrite(RequestOptions(write: .one))
        _ = run.receive(.replicaResponse(others[0], .differentView(.zero)))
        // The write restarts, and the object is passed to the store again.
        let again = run.wait(.milliseconds(30))
        let own = try #require(Self.merges(again).first)
        var effects = run.receive(.prepared(own, .refused(.busy)))
        effects += run.receive(.committed(own, nil))
        effects += run.wait(.seconds(10))

        let replies: [KeyResponse] = effects.compactMap { effect in
            if case .reply(let response, client) = effect { response } else { nil }
        }
        #expect(replies.count == 1)
        for reply in replies {
            guard case .failed(let failure) = reply else {
                Issue.record("\(reply)")
                continue
            }
            #expect(failure.outcome == .unknown)
        }
        #expect(run.shard.workCount == 0)
    }

    @Test func `a lasting disagreement costs a write at most ten attempts`() throws {
        var run = try Run()
        let (own, others, _) = try run.beginWrite()
        _ = run.receive(.committed(own, nil))
        var asked = others
        var tries = 0
        while run.shard.workCount > 0, tries < 1000 {
            for call in asked {
                _ = run.receive(.replicaResponse(call, .differentView(.zero)))
            }
            guard let next = run.shard.nextDeadline else { break }
            let sent: [CallID] = run.wait(.nanoseconds(run.now.nanoseconds(to: next))).compactMap { effect in
                if case .send(_, _, let call) = effect { call } else { nil }
            }
            tries += sent.isEmpty ? 0 : 1
            asked = sent
        }
        #expect(run.shard.workCount == 0)
        #expect((2...10).contains(tries))
    }
}
