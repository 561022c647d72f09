import Causality
import Coordinator
import Histories
import KeyQueries
import SimulatedNode
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator
@testable import NodeControl

@Suite struct RangeListingTests {
    private func pages(_ request: RangeRequest, in cluster: VirtualCluster) throws -> [ListedRange] {
        var (request, pages) = (request, [ListedRange]())
        repeat {
            pages.append(try #require(try cluster.ask(.range(request), of: pages.count % 2).range))
            request.after = pages.last?.next
        } while request.after != nil && pages.count < 100
        return pages
    }

    private func write(_ keys: [String], in cluster: VirtualCluster) throws {
        for key in keys { _ = try cluster.put(key, key, of: 0, RequestOptions(write: .all)) }
    }

    @Test(arguments: [false, true])
    func `pages of any size have each key of a range once, in order`(isReversed: Bool) throws {
        let cluster = try VirtualCluster.resting(5)
        let keys = (0..<40).map { "k/\($0)" }
        try write(keys + ["j", "k", "k0"], in: cluster)
        for key in keys[20..<30] { try cluster.delete(key) }
        let expected = (keys[..<20] + keys[30...]).filter { $0 >= "k/11" && $0 < "k/5" }.sorted().map { "\($0)=\($0)" }
        for limit in [1, 7, 1000] {
            let request = RangeRequest(
                prefix: ByteBuffer(string: "k/"), start: ByteBuffer(string: "k/11"), end: ByteBuffer(string: "k/5"),
                isReversed: isReversed, includesValues: true, limit: limit)
            let pages = try pages(request, in: cluster)
            #expect(pages.flatMap(\.entries).lines == (isReversed ? expected.reversed() : expected))
            #expect(pages.allSatisfy { $0.entries.count <= limit && $0.changes == nil })
        }
        #expect(cluster.script.nodes.allSatisfy { $0.reader.changes.reapableThrough == .max })
    }

    @Test func `each page has the cursor from before the first, and large values end a page`() throws {
        let cluster = try VirtualCluster.resting(3)
        for key in ["a", "b", "c"] {
            _ = try cluster.put(key, String(repeating: "x", count: 600_000), of: 0, RequestOptions(write: .all))
        }
        let all = try pages(RangeRequest(includesValues: true, beginsFeed: true), in: cluster)
        #expect(all.map(\.entries.count) == [1, 1, 1] && Set(all.compactMap(\.changes)).count == 1)
        #expect(try pages(RangeRequest(), in: cluster).map(\.entries.lines) == [["a=", "b=", "c="]])
    }

    @Test(arguments: [2, 3]) func `a listing that begins a feed reads from a majority`(members: Int) throws {
        let view = try VirtualCluster.resting(members).script.nodes[0].view
        for beginsFeed in [false, true] {
            let draft = RangeDraft(RangeRequest(beginsFeed: beginsFeed), read: .one, view: view)
            #expect(draft.gap?.required == (beginsFeed ? 2 : 1))
        }
    }

    @Test func `a page does without one member, and fails without two`() throws {
        let cluster = try VirtualCluster.resting(3)
        try write(["a", "b"], in: cluster)
        cluster.crash(2)
        cluster.run(.seconds(5))
        let page = try #require(try cluster.ask(.range(RangeRequest()), of: 0).range)
        #expect(page.entries.lines == ["a=", "b="] && page.missing.map(\.name) == ["host-2"])
        cluster.crash(1)
        cluster.run(.seconds(5))
        guard case .failed(.unavailable(2, 1, _, _)) = try cluster.ask(.range(RangeRequest()), of: 0) else {
            throw Violation(.listingsAreComplete, "a page without a quorum")
        }
    }
}
