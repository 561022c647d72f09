import Causality
import Coordinator
import KeyQueries
import StateMachines
import Testing

@Suite("Reads of the last write")
struct LastWriteTests {
    private static let sibling = ["X-Toystore-Context": "none"]
    private static let batch = #"[{"op": "get", "key": "a", "resolve": "latest"}]"#

    @Test func `the last write comes alone, with a context that covers all siblings`() async throws {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/a", ["Content-Type": "a/b"], body: "last")
            server.node.withState { $0.wall -= 1 }
            _ = try await server.ask("PUT", "/v1/kv/a", Self.sibling, body: "earlier, with a later dot")
            let context = try #require(try await server.ask("GET", "/v1/kv/a")["X-Toystore-Context"])
            let read = try await server.ask("GET", "/v1/kv/a?resolve=latest")
            #expect(read.status == 200 && read.text == "last" && read["Content-Type"] == "a/b")
            #expect(read["X-Toystore-Context"] == context)
            let known = ["If-None-Match": try #require(read["ETag"])]
            #expect(try await server.ask("GET", "/v1/kv/a?resolve=latest", known).status == 304)
            let answers = try await server.ask("POST", "/v1/kv:batch", body: Self.batch).json([ReadAnswer].self)
            #expect(answers.map(\.status) == [200] && answers.first?.context == context)
            #expect(answers.first?.values?.map(\.text) == ["last"])
        }
    }

    @Test(arguments: [[:], ["Accept": "text/event-stream"]])
    func `a feed shows a key without values if its last write is a delete`(fields: [String: String]) throws {
        var state = Sample.state("a", "x")
        state.object.write(
            .tombstone, timestamp: HybridTimestamp(milliseconds: 1), seeing: .seen(CausalContext()),
            as: ActorID(node: NodeID(high: 2, low: 2), epoch: 1))
        for (query, isEmpty) in [("", false), ("?resolve=latest", true)] {
            let connection = try EmbeddedConnection()
            try connection.get("/v1/changes\(query)", fields)
            #expect(try connection.answer(Sample.page([state], cursor: 1)).contains(#""values":[]"#) == isEmpty)
        }
    }

    @Test func `listings and waits ask the node for last writes`() async throws {
        try await TestServer.run { server in
            server.node.withState { $0.queries.script = [.range(ListedRange(time: 0)), .key(nil, time: 0)] }
            for target in ["keys?", "keys?order=key&", "kv/a?wait=1s&"] {
                _ = try await server.ask("GET", "/v1/\(target)resolve=latest")
            }
            var range = RangeRequest(beginsFeed: true)
            range.isOfLastWrites = true
            let get = GetRequest(key: ByteBuffer(string: "a"))
            let wait = KeyWait(get, until: .hasValue, for: .seconds(1), ofLastWrite: true)
            #expect(server.node.queries == [.range(range), .key(wait)])
            #expect(server.node.withState { $0.listRequests.map(\.isOfLastWrites) } == [true])
        }
    }

    @Test(arguments: [("DELETE", ""), ("PUT", "?ttl=1")])
    func `a last write that is a delete or has expired hides earlier values`(method: String, query: String) async throws
    {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/a", body: "earlier")
            _ = try await server.ask(method, "/v1/kv/a\(query)", Self.sibling)
            server.node.withState { $0.wall += 1000 }
            let all = try await server.ask("GET", "/v1/kv/a")
            let read = try await server.ask("GET", "/v1/kv/a?resolve=latest")
            #expect(all.text == "earlier" && read.status == 404)
            #expect(read["X-Toystore-Context"] == all["X-Toystore-Context"])
            let answers = try await server.ask("POST", "/v1/kv:batch", body: Self.batch).json([ReadAnswer].self)
            #expect(answers.map(\.status) == [404] && answers.first?.context == all["X-Toystore-Context"])
        }
    }
}
