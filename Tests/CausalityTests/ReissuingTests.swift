import Causality
import StateMachines
import Testing

@Suite struct ReissuingTests {
    private let issuer = ActorID(node: NodeID(high: 7, low: 1), epoch: 1)

    /// Returns up to four concurrent writes, with ties, tombstones and values that have expired at the time 50.
    private func draw(from generator: inout SeededGenerator) -> Object {
        var object = Object()
        for number in 0..<generator.below(5) {
            let value = Sibling.Content.value(ByteBuffer(integer: generator.next()), contentType: "type/\(number)")
            let writer = ActorID(node: NodeID(from: &generator), epoch: 1)
            object.write(
                generator.chance(1, in: 4) ? .tombstone : value, expiry: 40 * generator.below(3),
                timestamp: HybridTimestamp(milliseconds: 1 + generator.below(2)), seeing: .seen(CausalContext()),
                as: writer)
        }
        return object
    }

    @Test func `merges in any order leave what clients have seen in the last round`() throws {
        for seed: UInt64 in 0..<200 {
            var generator = SeededGenerator(seed: seed)
            let rounds: [UInt64] = [0, 1, 2, Object.roundLimit]
            let sources: [Object] = rounds.map { _ in draw(from: &generator) }
            let copies: [Object] = zip(sources, rounds).map { $0.reissued(by: issuer, inRound: $1) }
            var merged = Object()
            for copy in (copies + copies).shuffled(using: &generator) { merged.merge(copy) }
            #expect(merged == copies[3], "seed \(seed)")
            for time: UInt64 in [0, 50, 100] {
                let expected: [Sibling.Content] = sources[3].liveSiblings(at: time).map(\.content)
                #expect(merged.liveSiblings(at: time).map(\.content) == expected, "seed \(seed)")
                #expect(merged.latest(at: time)?.content == sources[3].latest(at: time)?.content, "seed \(seed)")
            }
            var bytes = ByteBuffer()
            merged.encode(into: &bytes)
            #expect(try Object(decoding: &bytes) == merged, "seed \(seed)")
        }
    }

    @Test func `a removal does not hide a write that has not seen it`() {
        let value = Sibling.Content.value(ByteBuffer(string: "new"), contentType: "")
        let writer = ActorID(node: NodeID(high: 0, low: 1), epoch: 1)
        var object = Object()
        object.write(value, timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere, as: writer)
        object.merge(Object().reissued(by: issuer, inRound: 5))
        #expect(object.latest(at: 0)?.content == value)
    }
}
