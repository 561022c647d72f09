import Causality
import StateMachines
import Testing

@Suite("Keys whose coordinators have often crashed")
struct LongContextTests {
    @Test func `the contexts of responses stay short, and can be written with`() async throws {
        let dots = (1...300).map { Dot(actor: ActorID(node: NodeID(high: 7, low: 7), epoch: $0 << 20), counter: 1) }
        let long = ContextToken(CausalContext(dots), key: ByteBuffer(string: "a")).text
        try await TestServer.run { server in
            let written = try await server.ask("PUT", "/v1/kv/a", ["X-Toystore-Context": long], body: "1")
            let read = try await server.ask("GET", "/v1/kv/a")
            for response in [written, read] {
                #expect((1...1536).contains(response["X-Toystore-Context"]?.utf8.count ?? 0))
            }
            let batch = try await server.ask("POST", "/v1/kv:batch", body: #"[{"op": "get", "key": "a"}]"#)
            #expect(try batch.json([ReadAnswer].self).first?.context == read["X-Toystore-Context"])
            let tag = ["If-Match": try #require(read["ETag"])]
            #expect(try await server.ask("PUT", "/v1/kv/a?atomic=false", tag, body: "2").status == 204)
            #expect(try await server.ask("PUT", "/v1/kv/a?atomic=false", tag, body: "3").status == 412)
            #expect(try await server.ask("GET", "/v1/kv/a").text == "2")
        }
    }
}
