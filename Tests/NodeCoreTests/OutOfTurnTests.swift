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

    /// Returns whether the key's second owner gives a put to its own store.
    private func isCoordinated(lacking lacked: Capabilities = [], _ change: (inout PutRequest) -> Void = { _ in })
        throws
        -> Bool
    {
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
        var shard = RequestShard(configuration: configuration, view: ClusterView(ring: ring, own: own, unreachable: []))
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

    /// Returns whether a key that was never written keeps its turn after some puts, at once and later.
    private func isOrdered(after count: Int, collidingEvery period: Int) -> [Bool] {
        var keys = OrderedKeys()
        for number in 0..<count {
            let token = Token(key: "key \(number)")
            guard !keys.renew(token, at: .zero), number % period == 0 else { continue }
            // Both other replicas report it.
            for _ in 1...2 { keys.noteCollision(of: token, at: .zero) }
        }
        return [.zero, OrderedKeys.duration].map { keys.renew(Token(key: key), at: Instant.zero.advanced(by: $0)) }
    }

    @Test func `all keys keep their turn for a while if puts often collide`() {
        #expect(isOrdered(after: 1000, collidingEvery: 20) == [true, false])
        #expect(isOrdered(after: 100, collidingEvery: 20) == [false, false])
        #expect(isOrdered(after: 10_000, collidingEvery: 60) == [false, false])
    }
}
