import NodeHTTPAPI
import Synchronization
import Testing

/// Which requests a node accepts: those of web pages that a user visits only if they are allowed.
@Suite("Host and Origin")
struct AccessTests {
    private static let own = "HTTP/1.1\r\nHost: 127.0.0.1:7401\r\n"

    /// Returns the status of a response from a node that has both lists.
    private func status(of head: String, body: String = "") async throws -> Int {
        try await TestServer.run(configure: {
            $0.allowedHosts = ["Store.example.org"]
            $0.allowedOrigins = ["https://app.example.org", "http://localhost:3000"]
        }) { server in
            try await server.connected { connection in
                let length = body.isEmpty ? "" : "Content-Length: \(body.utf8.count)\r\n"
                try await connection.send("\(head)\(length)\r\n\(body)")
                return try await connection.response(toHead: head.hasPrefix("HEAD ")).status
            }
        }
    }

    @Test(
        "A host must be an address, localhost or an allowed name",
        arguments: [
            ("127.0.0.1:7401", true), ("127.0.0.1", true), ("10.1.2.3:80", true), ("[::1]:7401", true),
            ("[fe80::1]", true),
            ("localhost", true), ("LocalHost:7401", true), ("store.example.org", true), ("store.example.org.:99", true),
            ("evil.example", false), ("127.0.0.1.evil.example", false), ("localhost.evil.example:7401", false),
            ("1.2.3.4.5", false), ("store.example.org.evil.example", false), ("0x7f000001.evil.example", false),
        ])
    func host(host: String, isAllowed: Bool) async throws {
        for target in ["/v1/kv/a", "/v1/cluster", "/openapi.json"] {
            let status = try await status(of: "HEAD \(target) HTTP/1.1\r\nHost: \(host)\r\n")
            #expect((status == 403) == !isAllowed, "\(target)")
        }
        // Load balancers check health under any name.
        #expect(try await status(of: "GET /healthz HTTP/1.1\r\nHost: \(host)\r\n") == 200)
        #expect(try await status(of: "GET /readyz HTTP/1.1\r\nHost: \(host)\r\n") == 200)
        // The authority in the target takes precedence over the field.
        let absolute = try await status(of: "GET http://\(host)/v1/kv/a HTTP/1.1\r\nHost: localhost\r\n")
        #expect((absolute == 403) == !isAllowed)
    }

    @Test(
        "Pages of the node itself and of allowed origins may write, others may not",
        arguments: [
            ("http://127.0.0.1:7401", true), ("https://127.0.0.1:7401", true), ("https://app.example.org", true),
            ("https://APP.example.org:443", true), ("http://localhost:3000", true),
            ("http://localhost:3001", false), ("http://127.0.0.1:7402", false), ("http://127.0.0.1", false),
            ("https://evil.example", false), ("http://app.example.org", false),
            ("https://app.example.org.evil.example", false),
            ("null", false), ("", false),
        ])
    func origin(origin: String, isAllowed: Bool) async throws {
        for method in ["PUT", "POST", "DELETE", "GET"] {
            let target = method == "POST" ? "/v1/kv:batch" : "/v1/kv/a"
            let type = method == "POST" ? "Content-Type: application/json\r\n" : ""
            let status = try await status(
                of: "\(method) \(target) \(Self.own)Origin: \(origin)\r\n\(type)", body: method == "GET" ? "" : "[]")
            #expect((status == 403) == !isAllowed, "\(method)")
        }
        let increment = try await status(of: "POST /v1/kv/a?increment=1 \(Self.own)Origin: \(origin)\r\n")
        #expect((increment == 403) == !isAllowed)
    }

    @Test(
        "Only pages of allowed origins may load a response without an Origin, as a script or a picture",
        arguments: [
            ("", false), ("Referer: https://evil.example/\r\n", false),
            ("Referer: https://app.example.org.evil.example/\r\n", false),
            ("Referer: https://evil.example/https://app.example.org/\r\n", false),
            ("Referer: https://app.example.org/\r\n", true), ("Referer: https://app.example.org/a/b?c\r\n", true),
            ("Origin: https://app.example.org\r\n", true),
        ])
    func embedding(field: String, isAllowed: Bool) throws {
        let connection = try EmbeddedConnection { $0.allowedOrigins = ["https://app.example.org"] }
        // The second request shows that the connection does not remember the first.
        for (field, isAllowed) in [(field, isAllowed), ("", false)] {
            try connection.send("GET /healthz \(Self.own)\(field)\r\n")
            let text = try connection.received()
            #expect(text.contains("\r\nCross-Origin-Resource-Policy: \(isAllowed ? "cross" : "same")-origin\r\n"))
            #expect(text.contains("\r\nX-Content-Type-Options: nosniff\r\n") == !isAllowed)
        }
    }

    @Test func `each refused origin and host is reported once, up to a limit`() throws {
        let reports = Mutex<[String]>([])
        let connection = try EmbeddedConnection { $0.onRefusal = { reason in reports.withLock { $0.append(reason) } } }
        try connection.send("GET /v1/kv/a HTTP/1.1\r\nHost: other.example\r\n\r\n")
        for number in [1, 1, 2, 1] + Array(3..<40) {
            try connection.send("GET /v1/kv/a \(Self.own)Origin: http://page\(number).example\r\n\r\n")
        }
        let reasons = reports.withLock { $0 }
        try #require(reasons.count == 16)
        for (reason, name) in zip(reasons, ["other.example", "page1.example", "page2.example", "page3.example"]) {
            #expect(reason.contains(name))
        }
    }

    @Test("A batch must have the content type of JSON, which no page may send without a preflight request")
    func batchType() async throws {
        for (type, status) in [
            ("application/json", 200), ("Application/JSON; charset=utf-8", 200), ("text/plain", 415),
            ("application/x-www-form-urlencoded", 415), ("text/plain; application/json", 415), ("", 415),
        ] {
            let head = "POST /v1/kv:batch \(Self.own)Content-Type: \(type)\r\n"
            #expect(try await self.status(of: head, body: "[]") == status, "\(type)")
        }
        #expect(try await status(of: "POST /v1/kv:batch \(Self.own)", body: "[]") == 415)
    }

    @Test("The response to a preflight request says what a page may send")
    func preflight() throws {
        let question = "OPTIONS /v1/kv/a \(Self.own)Access-Control-Request-Method: PUT\r\n"
        let connection = try EmbeddedConnection { $0.allowedOrigins = ["https://app.example.org"] }
        try connection.send(
            question + "Access-Control-Request-Private-Network: true\r\nOrigin: https://app.example.org\r\n\r\n")
        let allowed = try connection.received()
        #expect(allowed.hasPrefix("HTTP/1.1 204 "))
        for field in [
            "Allow-Origin: https://app.example.org", "Allow-Methods: GET, HEAD, PUT, DELETE, POST",
            "Allow-Private-Network: true",
            "Allow-Headers: Accept, Authorization, Content-Type, If-Match, If-None-Match, X-Toystore-Context, "
                + "traceparent, tracestate, Last-Event-ID",
        ] {
            #expect(allowed.contains("\r\nAccess-Control-\(field)\r\n"))
        }
        try connection.send("\(question)Origin: https://evil.example\r\n\r\n")
        let refused = try connection.received()
        #expect(refused.hasPrefix("HTTP/1.1 403 ") && !refused.contains("Access-Control"))
        // The page may read the response, and the fields that it needs for its next write.
        try connection.send("GET /v1/kv/a \(Self.own)Origin: https://app.example.org\r\n\r\n")
        let answer = try connection.received()
        #expect(answer.contains("Access-Control-Allow-Origin: https://app.example.org\r\n"))
        #expect(answer.contains("Access-Control-Expose-Headers: ETag, Retry-After, X-Toystore-Context"))
        #expect(answer.contains(", X-Toystore-Atomic, Date\r\n"))
        #expect(answer.contains("Vary: Origin\r\n"))
    }
}
