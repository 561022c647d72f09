import StateMachines
import Testing

@Suite("Caches and conditional reads")
struct CachingTests {
    private static let sibling = ["X-Toystore-Context": "none"]

    @Test func `a cache has to ask before it reuses a value or its absence, and may keep nothing else`() async throws {
        try await TestServer.run { server in
            #expect(try await server.ask("GET", "/v1/kv/a")["Cache-Control"] == "no-cache")
            let tag = try #require(try await server.ask("PUT", "/v1/kv/a", body: "1")["ETag"])
            for (method, fields, status) in [
                ("GET", [:], 200), ("HEAD", [:], 200), ("GET", ["If-None-Match": tag], 304),
            ] {
                let response = try await server.ask(method, "/v1/kv/a", fields)
                #expect(response.status == status && response["Cache-Control"] == "no-cache")
            }
            _ = try await server.ask("PUT", "/v1/kv/a", Self.sibling, body: "2")
            for path in [
                "/v1/kv/a", "/v1/keys", "/v1/cluster", "/v1/ring", "/v1/repair", "/v1/explain/a", "/healthz", "/readyz",
                "/openapi.json", "/nothing", "/v1/kv:batch",
            ] {
                #expect(try await server.ask("GET", path)["Cache-Control"] == "no-store", "\(path)")
            }
            _ = try await server.ask("DELETE", "/v1/kv/a")
            let deleted = try await server.ask("GET", "/v1/kv/a", ["If-Match": tag])
            #expect(deleted.status == 404 && deleted["Cache-Control"] == "no-cache")
            #expect(deleted["X-Toystore-Context"] != nil)
        }
    }

    @Test func `the tag of a write without a context matches in reads until the next write`() async throws {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/a", body: "1")
            _ = try await server.ask("DELETE", "/v1/kv/a")
            let tag = try #require(try await server.ask("PUT", "/v1/kv/a", body: "2")["ETag"])
            #expect(try await server.ask("GET", "/v1/kv/a", ["If-Match": tag]).text == "2")
            #expect(try await server.ask("GET", "/v1/kv/a", ["If-Match": "W/\(tag)"]).text == "2")
            #expect(try await server.ask("GET", "/v1/kv/a", ["If-None-Match": tag]).status == 304)

            let second = try #require(try await server.ask("PUT", "/v1/kv/a", Self.sibling, body: "3")["ETag"])
            for partial in [tag, second] {
                #expect(try await server.ask("GET", "/v1/kv/a", ["If-Match": partial]).status == 412)
                #expect(try await server.ask("GET", "/v1/kv/a", ["If-None-Match": partial]).status == 300)
            }
            let both = try #require(try await server.ask("GET", "/v1/kv/a")["ETag"])
            let same = try await server.ask("GET", "/v1/kv/a", ["If-None-Match": both])
            #expect(same.status == 304 && same["Vary"] == "Accept" && same["Cache-Control"] == "no-store")
        }
    }

    @Test func `a value beside a concurrent delete gets a 304`() async throws {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/a", body: "1")
            _ = try await server.ask("DELETE", "/v1/kv/a", Self.sibling)
            let tag = try #require(try await server.ask("GET", "/v1/kv/a")["ETag"])
            #expect(try await server.ask("GET", "/v1/kv/a", ["If-None-Match": tag]).status == 304)
        }
    }

    @Test func `a list of tags may have empty elements, but needs a tag`() async throws {
        try await TestServer.run { server in
            let tag = try #require(try await server.ask("PUT", "/v1/kv/a", body: "1")["ETag"])
            for (field, status) in [("\"x\", , \(tag)", 304), (",\(tag),,", 304), (",", 400), ("\"x\" \(tag)", 400)] {
                #expect(try await server.ask("GET", "/v1/kv/a", ["If-None-Match": field]).status == status, "\(field)")
            }
        }
    }
}
