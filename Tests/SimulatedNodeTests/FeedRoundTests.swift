import Causality
import KeyQueries
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator
@testable import NodeControl
@testable import NodeRequests

/// The rules for doubts, in a cluster of three.
@Suite struct FeedRoundTests {
    private let view: ClusterView
    private let start: ChangeCursor

    init() throws {
        let cluster = try VirtualCluster.resting(3)
        view = cluster.script.nodes[0].view
        start = try cluster.changes(ChangesRequest()).cursor
    }

    /// Returns the next cursor, or `nil` for a resync. A member without a doubt is silent.
    private func step(
        _ cursor: ChangeCursor?, _ doubts: [LogDoubt?], generation: UInt64 = 3, former: Int = 0, isAtEnd: Bool = true
    ) -> ChangeCursor? {
        var round = FeedRound(ChangesRequest(cursor: cursor), view: view, formerMembers: former)
        for case (let member, let doubt?) in doubts.enumerated() {
            var page = LogPage(position: LogPosition(boot: 1, sequence: 9), generation: ReapGeneration(generation))
            (page.doubt, page.isAtEnd, page.epoch) = (doubt, isAtEnd, view.ring.epoch)
            round.add(page, from: member)
        }
        return round.refusal == nil ? round.page(with: []).page.cursor : nil
    }

    private let sure: LogDoubt? = LogDoubt.none

    @Test func `one doubt is forgotten once the others are read to their ends, and two end the feed`() throws {
        let settled = try #require(step(start, [.reaped, sure, sure]))
        #expect(settled.generation == ReapGeneration(3) && settled.sources.allSatisfy { $0.doubt == .none })
        #expect(step(start, [.reaped, .reaped, sure]) == nil)
        #expect(step(start, [.reaped, sure, sure], former: 1) == nil)
        #expect(step(start, [sure, sure, sure], former: 2) == nil)
        #expect(step(start, [sure, sure, sure], former: 1)?.formerMembers == 1)
    }

    @Test func `a doubt stays while another member is silent or behind`() throws {
        for first in [step(start, [.reaped, sure, nil]), step(start, [.reaped, sure, sure], isAtEnd: false)] {
            let cursor = try #require(first)
            #expect(cursor.generation == .first && step(cursor, [sure, sure, .reaped]) == nil)
        }
    }

    @Test func `a key that was absent before its first write is delivered when it is absent again`() {
        let absent = KeyState(key: ByteBuffer(string: "k"), object: Object())
        var cursor = start
        for hash: UInt64 in [1, 2] {
            var round = FeedRound(ChangesRequest(cursor: cursor), view: view, formerMembers: 0)
            var page = LogPage(position: LogPosition(boot: 1, sequence: hash), generation: .first)
            page.reports = [LogPage.Report(key: absent.key, hash: hash, position: page.position)]
            round.add(page, from: 0)
            let result = round.page(with: [absent]).page
            #expect(result.changes == [absent])
            cursor = result.cursor
        }
    }

    @Test func `nothing unread was reaped within three generations, but it may be lost`() {
        #expect(step(start, [.reaped, .reaped, .reaped], generation: 2, former: 2) != nil)
        #expect(step(start, [.lost, .lost, sure], generation: 0) == nil)
    }
}
