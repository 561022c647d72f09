import NodeHTTPAPI
import StateMachines
import Testing

@Suite("Dashboard")
struct DashboardTests {
    @Test("Each file is served with its type and the security policy, and nothing else is")
    func files() async throws {
        try await TestServer.run { server in
            for file in DashboardFile.all {
                let response = try await server.ask("GET", file.path)
                #expect(response.body == ByteBuffer(bytes: file.bytes))
                #expect(response["Content-Type"] == file.mediaType)
                #expect(response["Content-Security-Policy"]?.contains("frame-ancestors 'none'") == true)
            }
            #expect(try await server.ask("GET", "/dashboard/../openapi.json").status == 404)
        }
    }

    @Test func `a foreign origin gets the files, but can read neither them nor any data`() async throws {
        try await TestServer.run { server in
            let foreign = ["Origin": "https://example.org"]
            let script = try await server.ask("GET", "/dashboard/main.js", foreign)
            #expect(script.status == 200 && script["Access-Control-Allow-Origin"] == nil)
            for (method, path) in [("GET", "/v1/cluster"), ("GET", "/dashboard/none.js"), ("OPTIONS", "/")] {
                let problem = try await server.ask(method, path, foreign).problem()
                #expect(problem.status == 403 && problem.detail.contains("proxy_set_header Host $http_host"))
            }
        }
    }

    @Test("All files together have at most 200 KB")
    func size() {
        #expect(DashboardFile.all.reduce(0) { $0 + $1.bytes.count } <= 200_000)
    }

    @Test(
        "A value that a browser might run is served in a sandbox",
        arguments: [
            ("text/html", true), ("image/svg+xml", true), ("text/plain, text/html", true), ("text/plain", false),
        ]
    )
    func sandbox(type: String, isSandboxed: Bool) async throws {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/page", ["Content-Type": type], body: "<script></script>")
            let response = try await server.ask("GET", "/v1/kv/page")
            #expect(response["Content-Security-Policy"] == (isSandboxed ? "sandbox" : nil))
            _ = try await server.ask("PUT", "/v1/kv/page", ["X-Toystore-Context": "none"], body: "sibling")
            #expect(try await server.ask("GET", "/v1/kv/page")["Content-Security-Policy"] == "sandbox")
        }
    }
}
