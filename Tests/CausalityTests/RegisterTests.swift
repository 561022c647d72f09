import StateMachines
import Testing

@testable import Causality

private let key = ByteBuffer(string: "k")

private func ballot(_ round: UInt64, of proposer: UInt64 = 0) -> Ballot {
    Ballot(generation: .first, round: round, bootID: proposer, attempt: 0)
}

extension Object {
    /// Promises a ballot, and votes in it for a write that replaces all that is visible.
    @discardableResult
    fileprivate mutating func vote(
        _ text: String, in ballot: Ballot, as actor: ActorID, at timestamp: HybridTimestamp = .zero, expiry: UInt64 = 0
    ) -> Dot {
        merge(Object(promising: ballot))
        var (next, state) = (vote, visible)
        let dot = state.write(.text(text), expiry: expiry, timestamp: timestamp, seeing: .everythingHere, as: actor)
        next.advance(to: state)
        next.position = Vote.Position(ballot)
        cast(next)
        return dot
    }

    fileprivate var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        encode(into: &buffer)
        return buffer
    }
}

/// Copies that some replicas can have after random plain writes, promises, votes and merges.
private func copies(seed: UInt64) -> [Object] {
    var generator = SeededGenerator(seed: seed)
    var (replicas, all) = ([Object(), Object(), Object()], [Object]())
    for turn in 1...UInt64(24) {
        let index = Int(generator.below(3))
        let (own, next) = (actor("a", epoch: turn), ballot(replicas[index].promise.round + 1, of: turn))
        switch generator.below(6) {
        case 0: replicas[index].write(.text("\(turn)"), timestamp: .zero, seeing: .everythingHere, as: own)
        case 1: replicas[index].write(.text("\(turn)"), timestamp: .zero, seeing: .seen(CausalContext()), as: own)
        case 2: replicas[index].merge(Object(promising: next))
        case 3: replicas[index].vote("\(turn)", in: next, as: own)
        default: replicas[index].merge(all.isEmpty ? Object() : all[Int(generator.below(UInt64(all.count)))])
        }
        all.append(replicas[index])
    }
    return all
}

@Suite struct RegisterTests {
    @Test func `a replica reports a vote that a write has not seen`() {
        var copy = Object([("a", 2, ["later"])])
        copy.vote("atomic", in: ballot(1), as: actor("b"))
        #expect(copy.hasWrites(unseenBy: Object([("a", 1, ["late"])])))
    }

    @Test func `a vote hides the values that it replaces, and they are back if it loses`() {
        var copy = Object()
        copy.write("put", seeing: .everythingHere, as: "a")
        var other = Object()
        copy.vote("lost", in: ballot(1), as: actor("b"))
        #expect(copy.values == ["lost"] && copy.hidesValue)
        other.vote("won", in: ballot(2), as: actor("c"))
        #expect(copy.merged(other).values == ["put", "won"])
    }

    @Test func `the value of a vote goes to a quarantine, without its register`() {
        var copy = Object()
        copy.vote("vote", in: ballot(1), as: actor("a"))
        let known = copy.write("beside", seeing: .seen(CausalContext()), as: "b")
        let unknown = copy.withoutSiblings(knownTo: CausalContext([known]))
        #expect(unknown.values == ["vote"] && !unknown.hasRegister)
    }

    @Test func `a folded vote has removed what it hid, but not its own value`() {
        var copy = Object()
        copy.write("put", seeing: .everythingHere, as: "a")
        let before = copy
        copy.vote("chosen", in: ballot(1), as: actor("a"))
        copy.fold()
        #expect(copy.merged(before).values == ["chosen"] && !copy.merged(before).hidesValue)
    }

    @Test func `a plain write follows the dots of a vote, and its bytes go if it replaces it`() {
        var copy = Object()
        copy.vote("vote", in: ballot(1), as: actor("a"))
        #expect(copy.write("beside", seeing: .seen(CausalContext()), as: "a") == dot("a", 2))
        #expect(copy.values == ["vote", "beside"])
        copy.write("over", seeing: .everythingHere, as: "a")
        #expect(copy.values == ["over"] && copy.vote.sibling?.content == .tombstone && copy.hasVoted)
    }

    @Test(arguments: ["a", "z"] as [Character])
    func `an atomic write wins against a plain one of the same time, and loses against the next`(name: Character) {
        let time = HybridTimestamp(milliseconds: 5)
        var copy = Object()
        copy.vote("vote", in: ballot(1), as: actor("m"), at: time)
        for (timestamp, winner) in [(time, "vote"), (HybridTimestamp(milliseconds: 5, counter: 1), "put")] {
            var put = Object()
            put.write(.text("put"), timestamp: timestamp, seeing: .everythingHere, as: actor(name))
            #expect(copy.merged(put).visible.latest(at: 0)?.content == .text(winner))
        }
    }

    @Test func `a higher promise ends a vote, and changes the hash`() {
        var copy = Object()
        copy.vote("vote", in: ballot(1), as: actor("a"))
        let promised = copy.merged(Object(promising: ballot(2)))
        #expect(copy.hasVoted && !promised.hasVoted && promised.visible == copy.visible)
        #expect(promised.hash(key: key) != copy.hash(key: key) && !copy.covers(promised))
        #expect(!Object(promising: ballot(1)).isEmpty && Object(promising: ballot(1)).isDeleted(at: 0))
    }

    @Test func `an expired vote shrinks, and the value that it hides does not`() throws {
        var copy = Object()
        copy.write("put", seeing: .everythingHere, as: "a")
        copy.vote("lock", in: ballot(1), as: actor("b"), expiry: 10)
        let shrunk = try #require(copy.shrunk(at: 10))
        #expect(shrunk.values == [""] && shrunk.plain.values == ["put"] && shrunk.isSameState(as: copy))
        #expect(shrunk.merged(copy) == copy && copy.merged(shrunk) == copy)
    }

    @Test(arguments: 0..<8 as Range<UInt64>)
    func `merges commute and associate, and covering, sameness and hashes agree with them`(seed: UInt64) {
        let all = copies(seed: seed)
        for (index, left) in all.enumerated() {
            for right in all[index...] {
                let (merged, third) = (left.merged(right), all[index * 7 % all.count])
                #expect(merged == right.merged(left))
                #expect(merged.merged(third) == left.merged(right.merged(third)))
                #expect(left.covers(right) == (merged == left))
                #expect(left.isSameState(as: right) == (left == right))
                #expect((left.hash(key: key) == right.hash(key: key)) == (left == right))
            }
        }
    }

    @Test func `format 2 has these bytes`() throws {
        var copy = Object()
        copy.vote("v", in: Ballot(generation: ReapGeneration(3), round: 4, bootID: 5, attempt: 6), as: actor("a"))
        let ballot: [UInt8] = [3, 4, 0, 0, 0, 0, 0, 0, 0, 5, 6]
        let node: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 0x61, 0, 0, 0, 0, 0, 0, 0, 0]
        let parts: [[UInt8]] = [
            [2, 1, 0], ballot, ballot, [0], Array(buffer: copy.visible.encoded), [1], node, [1, 1],
        ]
        #expect(Array(buffer: copy.encoded) == parts.flatMap { $0 })
    }

    @Test(arguments: 0..<2 as Range<UInt64>)
    func `an object decodes as it was, and a changed encoding is another object or an error`(seed: UInt64) throws {
        for copy in copies(seed: seed).filter(\.hasRegister).suffix(4) {
            var bytes = copy.encoded
            #expect(try Object(decoding: &bytes) == copy && bytes.readableBytes == 0)
            let original = Array(buffer: copy.encoded)
            for index in original.indices {
                var truncated = ByteBuffer(bytes: original[..<index])
                #expect(throws: DecodingFailure.self) { try Object(decoding: &truncated) }
                var changed = original
                changed[index] ^= 1
                var buffer = ByteBuffer(bytes: changed)
                guard let other = try? Object(decoding: &buffer), buffer.readableBytes == 0 else { continue }
                #expect(Array(buffer: other.encoded) == changed)
            }
        }
    }
}
