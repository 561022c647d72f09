import Ring
import StateMachines
import Testing

/// The records of members that are long gone are dropped.
@Suite struct GenerationTests {
    private let founders = Membership((1...3).map { makeMember(makeID($0)) })

    /// Returns the membership after these members have joined and were removed.
    private func turnover(_ numbers: Range<UInt64>, in start: Membership) -> Membership {
        var membership = start
        for number in numbers {
            let before = membership.epoch.measure
            membership.enroll(makeMember(makeID(number)))
            #expect(membership.epoch.measure > before)
            membership.apply(.remove(makeID(number)))
        }
        return membership
    }

    private func merged(_ left: Membership, _ right: Membership) -> Membership {
        var result = left
        result.merge(right)
        return result
    }

    @Test func `a seat outlives more replacements than there can be records`() throws {
        var membership = founders
        var generator = SeededGenerator(seed: 1)
        var (last, most) = (makeID(1), 0)
        for _ in 0..<Membership.limit + 10 {
            let next = NodeID(from: &generator)
            membership.enroll(makeMember(next, state: .joining))
            membership.apply(.replace(last, with: next, isAlive: false))
            (last, most) = (next, max(most, membership.records.count))
        }
        let ring = HashRing(membership, configuration: try makeConfiguration(8, 3))
        #expect(ring.members.count == 3 && ring.seat(of: last) == makeID(1))
        #expect(most <= 2 * Membership.generationSize + 5)
    }

    @Test func `a replacement whose departure is cancelled has its seat, although records were dropped`() throws {
        var membership = founders
        for (old, new) in [(makeID(1), makeID(9)), (makeID(9), makeID(8))] {
            membership.enroll(makeMember(new, state: .joining))
            membership.apply(.replace(old, with: new, isAlive: false))
        }
        membership.apply(.leave(makeID(8)))
        membership = turnover(10..<220, in: membership)
        membership.apply(.stay(makeID(8)))
        #expect(membership[makeID(9)] == nil)
        #expect(HashRing(membership, configuration: try makeConfiguration(8, 3)).seat(of: makeID(8)) == makeID(1))
    }

    @Test func `a node that still has a dropped record does not bring it back`() throws {
        var current = founders
        current.apply(.remove(makeID(1)))
        current = turnover(10..<150, in: current)
        #expect(current[makeID(1)] == nil)
        #expect(merged(current, founders) == current && merged(founders, current) == current)
        #expect(founders.hasRemoved(makeID(1), consulting: [current]))
        #expect(!founders.hasRemoved(makeID(2), consulting: [current]))
    }

    @Test func `a new member can be unknown to others for a whole generation`() {
        let start = turnover(10..<74, in: founders)
        var isolated = turnover(10..<73, in: founders)
        isolated.enroll(makeMember(makeID(5)))
        #expect(merged(turnover(100..<164, in: start), isolated)[makeID(5)] != nil)
        #expect(merged(turnover(100..<165, in: start), isolated)[makeID(5)] == nil)
    }

    @Test func `merging keeps its laws while nodes drop different records`() {
        let early = turnover(10..<130, in: founders)
        var other = early
        other.apply(.remove(makeID(2)))
        let all = [
            founders, other, turnover(200..<220, in: early), turnover(300..<320, in: other),
            turnover(400..<490, in: early),
        ]
        for first in all {
            for second in all {
                let both = merged(first, second)
                #expect(both == merged(second, first) && both.includes(first))
                #expect(both == first || both.epoch.measure > first.epoch.measure)
                #expect(all.allSatisfy { merged(both, $0).epoch == merged(first, merged(second, $0)).epoch })
            }
        }
    }

    @Test func `a seat is kept if two nodes shorten its chain differently`() throws {
        func replace(_ old: UInt64, with new: UInt64, in membership: inout Membership) {
            membership.enroll(makeMember(makeID(new), state: .joining))
            membership.apply(.replace(makeID(old), with: makeID(new), isAlive: false))
        }
        var left = founders
        replace(1, with: 9, in: &left)
        replace(9, with: 8, in: &left)
        left = turnover(10..<120, in: left)
        var right = left
        replace(8, with: 7, in: &right)
        let both = merged(turnover(200..<230, in: left), turnover(300..<330, in: right))
        #expect(both[makeID(8)] == nil)
        #expect(HashRing(both, configuration: try makeConfiguration(8, 3)).seat(of: makeID(7)) == makeID(1))
    }

    @Test func `a generation survives encoding and restarts`() throws {
        var membership = turnover(10..<80, in: founders)
        membership.restart(makeID(79), bootID: 2, wasPublished: true) { _ in }
        let record = try #require(membership[makeID(79)])
        var bytes = ByteBuffer()
        record.encode(into: &bytes)
        #expect(try Member(decoding: &bytes).generation == 1)
        let survives = survivesDamage(
            record, seed: 1, encode: { $0.encode(into: &$1) },
            decode: { (buffer) throws(DecodingFailure) in try Member(decoding: &buffer) })
        #expect(survives)
    }

    @Test func `former members are dropped although a record names an old release`() {
        var membership = founders
        membership.amend(makeID(1)) { $0.softwareVersion = "0.1.0" }
        #expect(
            turnover(10..<150, in: membership).records.map(\.id) == turnover(10..<150, in: founders).records.map(\.id))
    }

    @Test func `a full table accepts a member once another has gone`() {
        let full = Membership((1...UInt64(Membership.limit)).map { makeMember(makeID($0)) })
        var membership = full
        let isAccepted = membership.enroll(makeMember(makeID(5000)))
        #expect(!isAccepted && membership == full)
        membership.apply(.remove(makeID(7)))
        membership.enroll(makeMember(makeID(5000)))
        #expect(merged(full, membership)[makeID(5000)] != nil)
    }
}
