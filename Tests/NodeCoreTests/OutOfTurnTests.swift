import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Storage
import Testing

@testable import NodeCore

@Suite struct OutOfTurnTests {
    private let key = ByteBuffer(string: "key")

    /// Returns the shard of the key's second owner, and its ring.
    private func secondOwner(lacking lacked: Capabilities = []) throws -> (RequestShard, HashRing) {
        let members = (1...3).map { (number: UInt64) in
            var member = Member(
                id: NodeID(high: 0, low: number), name: "\(number)", host: "h", port: 7400, state: .up,
                holdings: .all(of: 32))
            member.softwareVersion = Capabilities.own.subtracting(number == 3 ? lacked : []).announcement(by: "0.6.0")
            return member
        }
        let ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 32)))
        let own = ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: key)))[1]
        var configuration = ShardConfiguration()
        configuration.takesShortPaths = true
        let view = ClusterView(ring: ring, own: own, unreachable: [])
        return (RequestShard(configuration: configuration, view: view), ring)
    }

    /// Returns whether that owner gives a put to its own store.
    private func isCoordinated(lacking lacked: Capabilities = [], _ change: (inout PutRequest) -> Void = { _ in })
        throws
        -> Bool
    {
        var shard = try secondOwner(lacking: lacked).0
        var put = PutRequest(key: key, content: .value(key, contentType: ""))
        change(&put)
        var effects = Effects<RequestEffect>()
        shard.handle(.request(.put(put), from: .client(1)), at: .zero, into: &effects)
        return effects.takeAll().contains { if case .store = $0 { true } else { false } }
    }

    @Test func `only a put of a majority, without a context or a condition, goes out of turn`() throws {
        #expect(try isCoordinated() && isCoordinated { $0.options.write = .all })
        #expect(try !isCoordinated { $0.options.write = .one })
        #expect(try !isCoordinated { $0.content = .tombstone })
        #expect(try !isCoordinated { $0.precondition = .present })
        #expect(try !isCoordinated { $0.seeing = .seen(CausalContext()) })
    }

    @Test func `no put goes out of turn beside a member of an earlier release`() throws {
        #expect(try !isCoordinated(lacking: .shortestWays))
    }

    @Test func `a key stays hot for as long as it is written`() {
        var keys = OrderedKeys()
        let (token, step) = (Token(key: key), OrderedKeys.duration / 2)
        keys.insert(token, at: .zero)
        let answers = [1, 2, 3, 5, 5].map { keys.renew(token, at: Instant.zero.advanced(by: step * $0)) }
        #expect(answers == [true, true, true, false, false])
    }

    @Test func `a shard with many writes in progress leaves all puts to their first owners for a while`() throws {
        var (shard, ring) = try secondOwner()
        func firstOwner(of key: ByteBuffer) -> NodeID {
            ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: key)))[0]
        }
        var keys = (0..<1000).map { ByteBuffer(string: "key \($0)") }.filter {
            firstOwner(of: $0) == firstOwner(of: key)
        }
        func put(at time: Duration) -> CallID? {
            var effects = Effects<RequestEffect>()
            let put = PutRequest(key: keys.removeLast(), content: .value(key, contentType: ""))
            shard.handle(.request(.put(put), from: .client(1)), at: Instant.zero.advanced(by: time), into: &effects)
            return effects.takeAll().compactMap { if case .store(let call, _) = $0 { call } else { nil } }.first
        }
        let calls = (0..<RequestShard.crowd + 1).compactMap { _ in put(at: .zero) }
        #expect(calls.count == RequestShard.crowd)
        for call in calls { shard.puts.remove(call.slot) }
        #expect([OrderedKeys.duration / 2, OrderedKeys.duration].map { put(at: $0) != nil } == [false, true])
    }
}
