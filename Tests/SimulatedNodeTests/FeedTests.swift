import Causality
import Coordinator
import Histories
import KeyQueries
import Ring
import StateMachines
import Storage
import Testing

@testable import ClusterSimulator
@testable import NodeControl
@testable import SimulatedNode

extension VirtualCluster {
    func ask(_ query: KeyQuery, of index: Int) throws -> QueryAnswer {
        try #require(script.ask(query, of: hosts[index]))
    }

    func changes(_ request: ChangesRequest, of index: Int = 0) throws -> ListedChanges {
        try #require(try ask(.changes(request), of: index).changes)
    }

    func delete(_ key: String) throws {
        let put = PutRequest(key: ByteBuffer(string: key), content: .tombstone, options: RequestOptions(write: .all))
        #expect(try ask(.put(put), of: 0).dot != nil)
    }
}

extension QueryAnswer {
    var changes: ListedChanges? { if case .changes(let page) = self { page } else { nil } }
    var range: ListedRange? { if case .range(let page) = self { page } else { nil } }
}

extension [KeyState] {
    /// Each key with its values, as in `a=1,2`.
    var lines: [String] {
        map { "\(String(buffer: $0.key))=\(KeyResponse.found($0.object).values?.joined(separator: ",") ?? "")" }
    }
}

@Suite struct FeedTests {
    private let cluster: VirtualCluster
    private let prefix = ByteBuffer(string: "a/")

    init() throws {
        cluster = try VirtualCluster.resting(3)
    }

    private func put(_ key: String, _ value: String = "1") throws {
        _ = try cluster.put(key, value, of: 0, RequestOptions(write: .all))
    }

    /// Begins a query, and lets it come to rest.
    private func begin(_ query: KeyQuery, at index: Int = 0) -> Int {
        defer { cluster.run(.seconds(1)) }
        return cluster.script.submit(query, to: cluster.hosts[index])
    }

    private func answer(to number: Int) -> QueryAnswer? {
        cluster.run(.milliseconds(100))
        return cluster.script.answers[number]
    }

    private func waitForKey(_ condition: KeyWait.Condition, seconds: Int = 60) -> Int {
        begin(.key(KeyWait(GetRequest(key: ByteBuffer(string: "k")), until: condition, for: .seconds(seconds))), at: 1)
    }

    @Test func `a feed begins now, and has the latest state of each key with its prefix once`() throws {
        try put("a/old")
        let start = try cluster.changes(ChangesRequest(prefix: prefix))
        #expect(start.changes.isEmpty)
        for (key, value) in [("a/1", "1"), ("b/1", "1"), ("a/1", "2")] { try put(key, value) }
        try cluster.delete("a/old")
        let page = try cluster.changes(ChangesRequest(prefix: prefix, cursor: start.cursor), of: 1)
        #expect(page.changes.lines == ["a/1=2", "a/old="] && !page.hasMore && page.cursor.deliveries.isEmpty)
        #expect(try cluster.changes(ChangesRequest(prefix: prefix, cursor: page.cursor), of: 2).changes.isEmpty)
        #expect(try cluster.changes(ChangesRequest(prefix: prefix, cursor: start.cursor)).changes == page.changes)
    }

    /// After two minutes, the journals are gone.
    @Test(arguments: [0, 120])
    func `small pages have each key, from the journal or by a search`(pause: Int) throws {
        var request = ChangesRequest(prefix: prefix, limit: 3)
        request.cursor = try cluster.changes(request).cursor
        let keys = (0..<20).map { "a/\($0)" }
        for key in keys + ["b"] { try put(key) }
        cluster.run(.seconds(pause))
        var pages: [ListedChanges] = []
        repeat {
            pages.append(try cluster.changes(request, of: pages.count % 3))
            request.cursor = pages.last?.cursor
        } while pages.last?.hasMore == true && pages.count < 30
        #expect(pages.flatMap(\.changes).lines.sorted() == keys.map { $0 + "=1" }.sorted())
        #expect(pages.allSatisfy { $0.changes.count <= 3 })
    }

    @Test func `a consumer that waits is woken by a write after many operations that have written nothing`() throws {
        let start = try cluster.changes(ChangesRequest(prefix: prefix)).cursor
        let query = begin(.changes(ChangesRequest(prefix: prefix, cursor: start, wait: .seconds(60))))
        let idle = AtomicCommand(AtomicOperation(.delete), on: ByteBuffer(string: "a/idle"))
        for _ in 0..<400 { _ = try cluster.ask(.atomic(idle), of: 0) }
        cluster.run(.milliseconds(100))
        let eventCount = cluster.world.trace.eventCount
        cluster.run(.seconds(1))
        #expect(cluster.world.trace.eventCount - eventCount < 200, "the tails are at rest")
        try put("a/1")
        #expect(answer(to: query)?.changes?.changes.lines == ["a/1=1"])
    }

    @Test func `a search finds a change whose record an operation without a write has replaced since it began`() throws
    {
        var request = ChangesRequest(prefix: prefix, limit: 3)
        request.cursor = try cluster.changes(request).cursor
        let keys = (0..<20).map { "a/\($0)" }
        for key in keys { try put(key) }
        cluster.run(.seconds(120))
        var pages = [try cluster.changes(request)]
        for key in keys {
            _ = try cluster.ask(.atomic(AtomicCommand(AtomicOperation(.none), on: ByteBuffer(string: key))), of: 0)
        }
        while pages.last?.hasMore == true, pages.count < 30 {
            request.cursor = pages.last?.cursor
            pages.append(try cluster.changes(request))
        }
        #expect(Set(pages.flatMap(\.changes).lines) == Set(keys.map { $0 + "=1" }))
    }

    @Test func `a search reports a key that is written again before the search reaches it`() throws {
        var request = ChangesRequest(prefix: prefix, limit: 3)
        request.cursor = try cluster.changes(request).cursor
        let keys = (0..<20).map { "a/\($0)" }
        for key in keys { try put(key) }
        cluster.run(.seconds(120))
        var pages = [try cluster.changes(request)]
        for key in keys { try put(key) }
        while let last = pages.last, last.cursor.sources.contains(where: { $0.position.search != nil }),
            pages.count < 60
        {
            request.cursor = last.cursor
            pages.append(try cluster.changes(request))
        }
        #expect(Set(pages.flatMap(\.changes).map { String(buffer: $0.key) }) == Set(keys))
    }

    @Test func `a replica that reports a delivered state later causes no repeat`() throws {
        let start = try cluster.changes(ChangesRequest()).cursor
        cluster.crash(2)
        cluster.run(.seconds(5))
        _ = try cluster.put("a/1", "1", of: 0)
        let page = try cluster.changes(ChangesRequest(cursor: start))
        #expect(page.changes.lines == ["a/1=1"] && page.cursor.deliveries.map(\.dueReports) == [1])
        try cluster.start(2)
        cluster.rest()
        let next = try cluster.changes(ChangesRequest(cursor: page.cursor))
        #expect(next.changes.isEmpty && next.cursor.deliveries.isEmpty)
    }

    @Test func `a waiting feed is woken by its own keys only, and its cursor keeps up meanwhile`() throws {
        let start = try cluster.changes(ChangesRequest()).cursor
        let woken = begin(.changes(ChangesRequest(prefix: prefix, cursor: start, wait: .seconds(60))), at: 1)
        let idle = begin(.changes(ChangesRequest(prefix: ByteBuffer(string: "c"), cursor: start, wait: .seconds(9))))
        try put("b")
        #expect(answer(to: woken) == nil)
        try put("a/1")
        #expect(answer(to: woken)?.changes?.changes.lines == ["a/1=1"])
        cluster.run(.seconds(9))
        let cursor = try #require(answer(to: idle)?.changes?.cursor)
        #expect(
            cluster.script.nodes.allSatisfy {
                cursor[ChangeCursor.tag(of: $0.id)]?.position.sequence == $0.reader.changes.end
            })
        #expect(cluster.script.nodes.allSatisfy { $0.queries.plane.consumerCount == 0 })
    }

    @Test func `a feed is woken after another with a prefix as long has ended`() throws {
        let waiting = ["a/", "b/"].map {
            begin(.changes(ChangesRequest(prefix: ByteBuffer(string: $0), wait: .seconds(60))))
        }
        for (number, key) in zip(waiting, ["a/1", "b/1"]) {
            try put(key)
            #expect(answer(to: number)?.changes?.changes.lines == ["\(key)=1"])
        }
    }

    @Test func `a consumer does not hold the sources that a client has made up`() throws {
        var cursor = try cluster.changes(ChangesRequest()).cursor
        let sources = cursor.sources
        cursor.sources += Array(repeating: sources[0], count: 4000)
        #expect(try cluster.changes(ChangesRequest(cursor: cursor)).cursor.sources == sources)
    }

    @Test func `consumers that wait leave room for a listing`() throws {
        let cluster = try VirtualCluster.resting(3) { $0.feeds.consumerLimit = 16 }
        let waiting = (0..<16).map { _ in
            cluster.script.submit(.changes(ChangesRequest(wait: .seconds(60))), to: cluster.hosts[0])
        }
        cluster.run(.seconds(1))
        #expect(waiting.compactMap { cluster.script.answers[$0] } == [.failed(.busy(retryAfterMilliseconds: 1000))])
        #expect(try cluster.ask(.range(RangeRequest(beginsFeed: true)), of: 0).range?.changes != nil)
    }

    @Test func `a node that is cut off sends its waiting consumers away`() throws {
        let waiting = begin(.changes(ChangesRequest(wait: .seconds(600))))
        cluster.partition([0], from: [1, 2])
        cluster.run(.seconds(60))
        guard case .failed(.unavailable(2, 1, let missing, _)) = answer(to: waiting) else {
            throw Violation(.goodput, "\(String(describing: answer(to: waiting)))")
        }
        #expect(missing.count == 2)
    }

    @Test func `a cursor of another cluster has to resynchronize`() throws {
        var cursor = try cluster.changes(ChangesRequest()).cursor
        cursor.clusterID += 1
        #expect(
            try cluster.ask(.changes(ChangesRequest(cursor: cursor)), of: 0)
                == .resync("the cursor knows none of the members of this cluster"))
    }

    @Test func `a wait ends when its key gets a value, changes or is deleted, and otherwise with its time`() throws {
        let created = waitForKey(.hasValue)
        #expect(answer(to: created) == nil)
        try put("k")
        guard case .key(let response?, _) = answer(to: created), let context = response.context else {
            throw Violation(.goodput, "no answer")
        }
        let (changed, brief, deleted) = (
            waitForKey(.changed(since: [context])), waitForKey(.changed(since: [context]), seconds: 1),
            waitForKey(.hasNoValue)
        )
        guard case .key(nil, _) = answer(to: brief) else { throw Violation(.goodput, "the time does not end") }
        try put("k", "2")
        guard case .key(let next?, _) = answer(to: changed) else { throw Violation(.goodput, "no answer") }
        #expect(next.values == ["2"] && answer(to: deleted) == nil)
        try cluster.delete("k")
        #expect(answer(to: deleted) != nil)
    }

    @Test func `a wait ends when its value expires`() throws {
        let put = PutRequest(
            key: ByteBuffer(string: "k"), content: .value(ByteBuffer(), contentType: ""),
            expiry: .after(milliseconds: 3000))
        _ = try cluster.ask(.put(put), of: 0)
        let waiting = waitForKey(.changed(since: [try #require(try cluster.get("k", of: 0).context)]))
        #expect(answer(to: waiting) == nil)
        cluster.run(.seconds(2))
        guard case .key(_?, _) = answer(to: waiting) else { throw Violation(.goodput, "no answer") }
    }

    @Test(arguments: [1, 2]) func `a wait ends at once if its client has more values than are left`(count: Int) throws {
        try put("k")
        let seen = try #require(try cluster.get("k", of: 0).context)
        let get = GetRequest(key: ByteBuffer(string: "k"))
        let wait = KeyWait(get, until: .changed(since: [seen]), for: .seconds(60), valueCount: count)
        #expect((answer(to: begin(.key(wait), at: 1)) != nil) == (count == 2))
    }

    /// Returns the context of the key `k`, with a later write that no member has, as after a restore.
    private func contextAhead() throws -> CausalContext {
        try put("k", "good")
        var context = try #require(try cluster.get("k", of: 0).context)
        context.insert(Dot(actor: ActorID(node: NodeID(high: 9, low: 9), epoch: 1), counter: 1))
        return context
    }

    @Test func `a stale copy with fewer values does not end a wait`() throws {
        let context = try contextAhead()
        let get = GetRequest(key: ByteBuffer(string: "k"))
        guard case .found(let stale) = try cluster.get("k", of: 0) else { throw Violation(.goodput, "no value") }
        #expect(!KeyWait(get, until: .changed(since: [context]), for: .zero, valueCount: 2).isMet(by: stale, at: 0))
    }

    @Test func `a wait ends if no owner has a write that the client has seen`() throws {
        let waiting = waitForKey(.changed(since: [try contextAhead()]))
        guard case .key(let response?, _) = answer(to: waiting) else { throw Violation(.goodput, "no answer") }
        #expect(response.values == ["good"])
    }

    @Test func `a wait does not go back while an owner that may have the write is down`() throws {
        let context = try contextAhead()
        cluster.crash(2)
        cluster.run(.seconds(5))
        let (brief, long) = (waitForKey(.changed(since: [context]), seconds: 0), waitForKey(.changed(since: [context])))
        guard case .key(nil, _) = answer(to: brief) else { throw Violation(.goodput, "the time does not end") }
        #expect(answer(to: long) == nil)
        try cluster.start(2)
        cluster.run(.seconds(40))
        guard case .key(_?, _) = answer(to: long) else { throw Violation(.goodput, "no answer") }
    }

    @Test func `listings and waits of last writes pass over a value with a later delete`() throws {
        for key in ["j", "k"] { try put(key) }
        cluster.run(.seconds(1))
        let key = ByteBuffer(string: "k")
        let delete = PutRequest(
            key: key, content: .tombstone, seeing: .seen(CausalContext()), options: RequestOptions(write: .all))
        _ = try cluster.ask(.put(delete), of: 0)
        for isOfLastWrites in [false, true] {
            var list = ListRequest()
            list.isOfLastWrites = isOfLastWrites
            #expect(try cluster.page(list, of: 0).get().keys.count == (isOfLastWrites ? 1 : 2))
            for condition in [KeyWait.Condition.hasValue, .hasNoValue] {
                let wait = KeyWait(GetRequest(key: key), until: condition, for: .zero, ofLastWrite: isOfLastWrites)
                guard case .key(let response, _) = try cluster.ask(.key(wait), of: 0) else {
                    throw Violation(.goodput, "no answer")
                }
                #expect((response != nil) == ((condition == .hasNoValue) == isOfLastWrites))
            }
        }
    }

    @Test func `the cursor of a listing or a feed is refused for another prefix`() throws {
        let listed = try cluster.ask(.range(RangeRequest(prefix: prefix, beginsFeed: true)), of: 0).range?.changes
        for cursor in [try #require(listed), try cluster.changes(ChangesRequest(prefix: prefix)).cursor] {
            guard case .failed(.invalid) = try cluster.ask(.changes(ChangesRequest(cursor: cursor)), of: 1) else {
                throw Violation(.goodput, "it is accepted")
            }
        }
    }

    @Test func `a hold covers the history after each read, and ends after the last`() {
        var hold = ReapHold(history: .seconds(160))
        func time(_ seconds: Int) -> Instant { Instant.zero.advanced(by: .seconds(seconds)) }
        for (seconds, sequence) in [(0, 5), (9, 7), (11, 9)] {
            hold.noteRead(upTo: UInt64(sequence), at: time(seconds))
        }
        var held: [UInt64] = []
        for seconds in [179, 180, 190, 191] {
            _ = hold.expire(at: time(seconds))
            held.append(hold.sequence)
        }
        #expect(held == [5, 9, 9, .max])
    }
}
