import Coordinator
import KeyQueries
import StateMachines
import Testing

@Suite("Listings in the order of the keys")
struct OrderedListingTests {
    private static let next = RangeCursor(key: ByteBuffer(bytes: [0xff, 1]), changes: Sample.cursor(1))

    private static func page(_ entries: [KeyState], next: RangeCursor? = nil) -> QueryAnswer {
        var page = ListedRange(time: Sample.time)
        (page.entries, page.next) = (entries, next)
        return .range(page)
    }

    @Test func `the parameters become the request, and the page has keys, cursors and missing members`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/keys?after=\(Self.next.text)&order=key&prefix=%ff&start=a&end=%fe&reverse=true&r=all")
        let request = RangeRequest(
            prefix: ByteBuffer(bytes: [0xff]), start: ByteBuffer(string: "a"), end: ByteBuffer(bytes: [0xfe]),
            isReversed: true, beginsFeed: true, after: Self.next, options: RequestOptions(read: .all))
        #expect(connection.node.queries == [.range(request)])
        let ann = MissingMember(id: NodeID(high: 1, low: 1), name: "ann")
        var page = ListedRange(time: Sample.time)
        page.entries = [Sample.state("a\"", "x"), Sample.state("b", "x")]
        page.entries[1].key = ByteBuffer(bytes: [0xff])
        (page.next, page.changes, page.missing) = (Self.next, Sample.cursor(1), [ann])
        let document = """
            {"changes":"\(Sample.cursor(1).text)","keys":[{"key":"a\\""},{"keyBase64":"/w=="}],\
            "missing":[{"id":"\(ann.id)","name":"ann"}],"next":"\(Self.next.text)"}
            """
        #expect(try connection.answer(.range(page)).hasSuffix("\r\n\r\n" + document))
    }

    @Test func `an empty bound is left out, and values are those of a batch`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/keys?order=key&prefix=&start=&end=&after=&values=true&changes=false&limit=2")
        #expect(connection.node.queries == [.range(RangeRequest(includesValues: true, limit: 2))])
        let state = Sample.state("a", "x")
        let document = """
            {"keys":[{"key":"a","context":"\(state.token)","values":[{"contentType":"text/plain","value":"eA==",\
            "written":"1970-01-01T00:00:00.000Z"}]}],"missing":[]}
            """
        #expect(try connection.answer(Self.page([state])).hasSuffix(document))
    }

    @Test func `a cursor of another prefix is rejected`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/keys?order=key&prefix=a&after=\(Self.next.text)")
        #expect(try connection.statuses() == [400] && connection.node.queries.isEmpty)
    }

    @Test func `all pages come as lines, and a failure is the last one`() async throws {
        try await TestServer.run { server in
            let first = Self.page([Sample.state("a", "x")], next: Self.next)
            server.node.withState { $0.queries.script = [first, Self.page([])] }
            let all = try await server.ask("GET", "/v1/keys?order=key", ["Accept": "application/x-ndjson"])
            let line = #"{"keys":[{"key":"a"}],"missing":[],"next":"\#(Self.next.text)"}"# + "\n"
            #expect(all.text == line + #"{"keys":[],"missing":[]}"# + "\n")
            #expect(server.node.queries.last == .range(RangeRequest(beginsFeed: true, after: Self.next)))

            server.node.withState { $0.queries.script = [first, .failed(.busy(retryAfterMilliseconds: 1))] }
            let text = try await server.connected { connection in
                try await connection.send(
                    TestServer.head("GET", "/v1/keys?order=key", ["Accept": "application/x-ndjson"], length: 0))
                return try await connection.rest()
            }
            #expect(text.contains(line) && text.hasSuffix("urn:toystore:busy\"}\n\r\n"))
        }
    }

    @Test func `invalid parameters are rejected before the node is asked`() async throws {
        try await TestServer.run { server in
            for query in ["start=a", "end=a", "reverse=false", "order=token&values=true", "changes=false"] {
                let problem = try await server.ask("GET", "/v1/keys?\(query)").problem()
                #expect(problem.status == 400 && problem.detail.hasSuffix("add order=key"))
            }
            for (name, value) in [("after", "7"), ("after", Sample.cursor(1).text), ("start", "%f"), ("values", "1")] {
                #expect(try await server.ask("GET", "/v1/keys?order=key&\(name)=\(value)").problem().parameter == name)
            }
            #expect(try await server.ask("GET", "/v1/keys?order=size").problem().parameter == "order")
            #expect(try await server.ask("GET", "/v1/keys?after=\(Self.next.text)").problem().parameter == "after")
            #expect(try await server.ask("GET", "/v1/keys?order=key&start=b&end=a").status == 400)
            #expect(try await server.ask("GET", "/v1/keys?order=token").status == 200)
            #expect(server.node.queries.isEmpty)
        }
    }
}
