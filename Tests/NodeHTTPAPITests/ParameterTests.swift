import Causality
import Coordinator
import KeyQueries
import StateMachines
import Testing

@Suite("Request parameters")
struct ParameterTests {
    @Test("Every option reaches the node")
    func options() async throws {
        try await TestServer.run { server in
            let query = "?r=2&w=quorum&pr=one&pw=all&dw=16&timeout=1500&sloppy=false"
            let expected = RequestOptions(
                read: .count(2), write: .quorum, primaryRead: .one, primaryWrite: .all, durableWrite: .count(16),
                sloppy: false, timeout: 1_500_000_000)
            for method in ["GET", "HEAD", "PUT", "DELETE"] {
                _ = try await server.ask(method, "/v1/kv/a\(query)", body: method == "PUT" ? "x" : "")
                #expect(server.node.withState { $0.requests.last?.options } == expected)
            }
            _ = try await server.ask("GET", "/v1/kv/a?")
            #expect(server.node.withState { $0.requests.last?.options } == RequestOptions())
            _ = try await server.ask("PUT", "/v1/kv/a?s%6Coppy=tr%75e&ttl=1", body: "x")
            guard case .put(let put) = server.node.withState({ $0.requests.last }) else {
                Issue.record("no put arrived")
                return
            }
            #expect(put.options == RequestOptions())
            #expect(put.expiry == .after(milliseconds: 1000))
        }
    }

    @Test(arguments: [("500ms", 500, 500), ("1s", 1000, 1000), ("1m", 60_000, 60_000), ("7", 7, 7000)])
    func `a duration has a unit, or else a timeout is in milliseconds and a ttl in seconds`(
        text: String, timeout: Int, timeToLive: Int
    ) throws {
        let connection = try EmbeddedConnection()
        try connection.send(TestServer.head("PUT", "/v1/kv/a?timeout=\(text)&ttl=\(text)", [:], length: 0))
        #expect(try connection.statuses() == [204])
        guard case .put(let put)? = connection.node.withState({ $0.requests.first }) else { return }
        #expect(put.options.timeout == Int64(timeout) * 1_000_000)
        #expect(put.expiry == .after(milliseconds: UInt64(timeToLive)))
    }

    @Test(
        "An unknown, repeated or invalid parameter is rejected by name",
        arguments: [
            ("GET", "R=2", "R"), ("GET", "foo=1", "foo"), ("GET", "ttl=5", "ttl"), ("GET", "return=body", "return"),
            ("DELETE", "ttl=5", "ttl"), ("DELETE", "return=body", "return"), ("PUT", "return=head", "return"),
            ("PUT", "ttl=0", "ttl"), ("PUT", "ttl=-1", "ttl"), ("PUT", "ttl=1.5", "ttl"),
            ("PUT", "ttl=99999999999", "ttl"), ("PUT", "ttl=99999999999999999999", "ttl"),
            ("GET", "r=0", "r"), ("GET", "r=17", "r"), ("GET", "r=-1", "r"), ("GET", "r=two", "r"), ("GET", "r=", "r"),
            ("GET", "r", "r"), ("PUT", "w=most", "w"), ("PUT", "dw=0", "dw"), ("PUT", "pw=99", "pw"),
            ("GET", "pr=x", "pr"), ("GET", "timeout=0", "timeout"), ("GET", "timeout=300001", "timeout"),
            ("GET", "timeout=61s", "timeout"), ("GET", "timeout=s", "timeout"), ("GET", "timeout=1sec", "timeout"),
            ("PUT", "ttl=0ms", "ttl"), ("PUT", "ttl=9223372036854775807d", "ttl"),
            ("GET", "sloppy=maybe", "sloppy"), ("GET", "sloppy=0", "sloppy"),
            ("GET", "resolve=first", "resolve"), ("PUT", "resolve=latest", "resolve"), ("PUT", "expires=60", "expires"),
            ("PUT", "expires=2025-11-22T08:26:40.123Z", "expires"),
            ("PUT", "ttl=1&expires=2030-01-01T00:00:00Z", "expires"),
            ("PUT", "expires=2030-01-01T00:00:00Z&ttl=1", "expires"),
            ("PUT", "atomic=1", "atomic"), ("GET", "atomic=true", "atomic"), ("PUT", "increment=1", "increment"),
            ("POST", "increment=1.5", "increment"), ("POST", "increment=", "increment"),
            ("POST", "increment=9223372036854775808", "increment"), ("POST", "increment=1&return=body", "return"),
            ("GET", "r=1&r=2", "r"), ("GET", "r=%zz", "r"), ("GET", "%zz=1", "%zz"), ("GET", "r=1&=2", ""),
        ])
    func refused(method: String, query: String, parameter: String) async throws {
        try await TestServer.run { server in
            let refused = try await server.ask(method, "/v1/kv/a?\(query)", body: method == "PUT" ? "x" : "")
            #expect(refused.status == 400)
            let problem = try refused.problem()
            #expect(problem.parameter == parameter)
            #expect(problem.outcome == (method == "GET" ? nil : "not-applied"))
            #expect(server.node.withState { $0.requests.isEmpty })
        }
    }

    @Test func `an action on repairs is only taken from the query of a POST`() async throws {
        let cases = [
            ("GET", "?local=true", "", 200), ("POST", "", "", 202), ("POST", "?action=pause", "", 202),
            ("GET", "?action=pause", "", 400), ("POST", "?action=stop", "", 400), ("POST", "", "{}", 400),
        ]
        try await TestServer.run { server in
            for (method, query, body, status) in cases {
                let response = try await server.ask(method, "/v1/repair\(query)", body: body)
                #expect(response.status == status, "\(method) \(query) \(body)")
            }
        }
    }

    @Test func `the quarantine changes only by a POST that names the action`() async throws {
        let cases = [
            ("GET", "?from=7", 200), ("GET", "/key", 200), ("POST", "/key?action=restore", 200),
            ("POST", "?action=discard", 200), ("POST", "", 400), ("GET", "?action=discard", 400),
            ("POST", "?action=pause", 400), ("GET", "?from=-1", 400), ("GET", "/key?from=1", 400),
        ]
        try await TestServer.run { server in
            for (method, rest, status) in cases {
                let response = try await server.ask(method, "/v1/quarantine\(rest)", body: "")
                #expect(response.status == status, "\(method) \(rest)")
            }
        }
    }

    @Test("Paths without parameters reject any")
    func elsewhere() async throws {
        try await TestServer.run { server in
            for path in [
                "/v1/cluster", "/v1/ring", "/v1/repair", "/v1/locate/a", "/healthz", "/readyz", "/openapi.json",
            ] {
                let refused = try await server.ask("GET", "\(path)?r=1")
                #expect(refused.status == 400)
                #expect(try refused.problem().parameter == "r")
            }
            #expect(try await server.ask("POST", "/v1/kv:batch?w=1", body: "[]").status == 400)
        }
    }

    @Test("A misspelled X-Toystore field is rejected by name, and those of responses are ignored")
    func misspelledFields() async throws {
        try await TestServer.run { server in
            for name in ["X-Toystore-Contxt", "x-toystore-ttl", "X-Toystore-"] {
                let refused = try await server.ask("PUT", "/v1/kv/a", [name: "none"], body: "x")
                #expect(refused.status == 400 && server.node.withState { $0.requests.isEmpty })
                #expect(try refused.problem().parameter == name)
            }
            for name in ["X-Toystore-Written", "x-toystore-expires", "X-Toystor-Context", "X-Other"] {
                #expect(try await server.ask("PUT", "/v1/kv/a", [name: "0"], body: "x").status == 204)
            }
        }
    }

    @Test("Fields whose meaning would be lost are rejected")
    func lostMeaning() async throws {
        try await TestServer.run { server in
            for (method, path) in [("PUT", "/v1/kv/a"), ("POST", "/v1/kv:batch")] {
                let refused = try await server.ask(method, path, ["Content-Encoding": "gzip"], body: "x")
                #expect(refused.status == 415 && refused["Accept-Encoding"] == "identity")
            }
            #expect(try await server.ask("PUT", "/v1/kv/a", ["Content-Encoding": "identity"], body: "x").status == 204)
            #expect(try await server.ask("PUT", "/v1/kv/a", ["Content-Range": "bytes 0-0/2"], body: "x").status == 400)
            let long = try await server.ask(
                "PUT", "/v1/kv/a", ["Content-Type": String(repeating: "t", count: 256)], body: "x")
            #expect(long.status == 400)
            #expect(try long.problem().limit == 255)
        }
    }

    @Test func `r and w can be local for keys, batches and listings`() async throws {
        try await TestServer.run { server in
            for method in ["GET", "PUT", "DELETE"] {
                _ = try await server.ask(method, "/v1/kv/a?r=local&w=local", body: method == "PUT" ? "x" : "")
            }
            _ = try await server.ask(
                "POST", "/v1/kv:batch", ["Content-Type": "application/json"],
                body: #"[{"op": "delete", "key": "a", "r": "local", "w": "local"}]"#)
            #expect(server.node.withState { $0.requests.map(\.options) } == [.local, .local, .local, .local])
            _ = try await server.ask("GET", "/v1/keys?r=local")
            #expect(server.node.withState { $0.listRequests.map(\.options.readsLocally) } == [true])
        }
    }

    @Test func `an ordered listing with a local quorum cannot begin a feed`() throws {
        let (local, both) = (try EmbeddedConnection(), try EmbeddedConnection())
        try local.get("/v1/keys?order=key&r=local")
        #expect(
            local.node.queries == [.range(RangeRequest(options: RequestOptions(read: .local, write: nil)))])
        try both.get("/v1/keys?order=key&r=local&changes=true")
        #expect(try both.statuses() == [400] && both.node.queries.isEmpty)
    }

    @Test(arguments: [("pr", "r"), ("pw", "w"), ("dw", "w")])
    func `the other quorums cannot be local, and the error names the one that can`(name: String, other: String)
        async throws
    {
        try await TestServer.run { server in
            let response = try await server.ask("GET", "/v1/kv/a?\(name)=local")
            #expect(response.status == 400 && response.text.contains("cannot be local: give \(other)=local"))
        }
    }
}
