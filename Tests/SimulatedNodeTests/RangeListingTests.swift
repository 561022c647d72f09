import Causality
import Coordinator
import Histories
import KeyQueries
import NodeRequests
import RPCFraming
import ReplicaSync
import Ring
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

    private func keysOfScans(in effects: [NodeEffect]) -> [String] {
        effects.flatMap { effect -> [String] in
            guard case .answer(var frame, _) = effect, frame.kind == .member,
                case .scanned(let scanned)? = try? MemberAnswer(decoding: &frame.payload)
            else { return [] }
            return scanned.entries.map { String(buffer: $0.key) }
        }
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

    @Test(arguments: [true, false])
    func `other members send only the copies that the listing node lacks`(includesValues: Bool) throws {
        let cluster = try VirtualCluster.resting(3)
        try write(["a", "b", "c", "d"], in: cluster)
        // The other two get a newer value, a delete and a new key.
        for (key, value) in [("b", "new"), ("c", nil), ("e", "new")] {
            let name = ByteBuffer(string: key)
            let token = cluster.ring.tokenSpace.token(of: name).value
            var object = try cluster.script.nodes[0].reader.read(token: token, key: name) ?? Object()
            _ = object.write(
                value.map { .value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone,
                timestamp: HybridTimestamp(milliseconds: cluster.script.nodes[0].time), seeing: .everythingHere,
                as: ActorID(node: NodeID(high: 7, low: 7), epoch: 1))
            var payload = ByteBuffer()
            PeerRequest.store(key: name, object: object, purpose: .repair).encode(into: &payload)
            for index in 1...2 { cluster.inject(.replica, payload, into: index) }
        }
        cluster.run(.milliseconds(100))
        var sent: [String] = []
        cluster.onEffects = { sent += keysOfScans(in: $1) }
        let page = try #require(try cluster.ask(.range(RangeRequest(includesValues: includesValues)), of: 0).range)
        #expect(page.entries.lines == (includesValues ? ["a=a", "b=new", "d=d", "e=new"] : ["a=", "b=", "d=", "e="]))
        #expect(sent == ["b", "c", "e", "b", "c", "e"] && page.missing.isEmpty)
    }

    @Test(arguments: [false, true])
    func `other members send nothing beyond the end of the listing node's scan`(isReversed: Bool) throws {
        let cluster = try VirtualCluster.resting(3)
        for key in ["a", "b", "c"] {
            _ = try cluster.put(key, String(repeating: "x", count: 600_000), of: 0, RequestOptions(write: .all))
        }
        var sent: [String] = []
        cluster.onEffects = { sent += keysOfScans(in: $1) }
        let all = try pages(RangeRequest(isReversed: isReversed, includesValues: true), in: cluster)
        #expect(all.map(\.entries.count) == [1, 1, 1] && sent.isEmpty)
    }

    @Test func `a value that has shrunk at the listing node does not count as known`() throws {
        let view = try VirtualCluster.resting(3).script.nodes[0].view
        var (draft, scanned) = (RangeDraft(RangeRequest(), read: .quorum, view: view), ScannedRange(generation: .first))
        var object = Object()
        _ = object.write(
            .value(ByteBuffer(repeating: 1, count: 100), contentType: ""), expiry: 5000, timestamp: .zero,
            seeing: .everythingHere, as: ActorID(node: view.own, epoch: 1))
        let (whole, shrunk) = (ByteBuffer(string: "a"), ByteBuffer(string: "b"))
        scanned.entries = [
            KeyState(key: whole, object: object), KeyState(key: shrunk, object: try #require(object.shrunk(at: 9000))),
        ]
        let scans = draft.plan(.replicas)
        draft.add(scanned, of: .replicas, from: scans[0].member)
        #expect(draft.omittingKnownCopies(from: scans)[1].scan.known == [object.hash(key: whole)])
    }

    @Test func `a page does without the listing node's own store if that hangs`() throws {
        let view = try VirtualCluster.resting(3).script.nodes[0].view
        var lister = Lister<RangeDraft>(configuration: ListingConfiguration(), view: view)
        var effects = Effects<Lister<RangeDraft>.Effect>()
        func tickets(in effects: [Lister<RangeDraft>.Effect], atOwn: Bool) -> [ListingTicket] {
            effects.compactMap {
                if case .scan(_, let node, _, let ticket) = $0, (node == view.own) == atOwn { ticket } else { nil }
            }
        }
        lister.receive(.requested(RangeRequest(), number: 1, time: 0), at: .zero, into: &effects)
        let first = effects.takeAll()
        #expect(first.count == 1 && tickets(in: first, atOwn: true).count == 1)
        let alarm = try #require(lister.nextDeadline)
        #expect(alarm == Instant.zero.advanced(by: .milliseconds(100)))
        lister.expire(at: alarm, into: &effects)
        var scanned = ScannedRange(generation: view.generation)
        scanned.epoch = view.ring.epoch
        for ticket in tickets(in: effects.takeAll(), atOwn: false) {
            lister.receive(.answered(ticket, .answered(scanned)), at: alarm, into: &effects)
        }
        lister.expire(at: try #require(lister.nextDeadline), into: &effects)
        guard case .reply(.success(let page), 1)? = effects.takeAll().last else {
            throw Violation(.goodput, "the page waits for the own store")
        }
        #expect(page.missing.map(\.id) == [view.own])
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
