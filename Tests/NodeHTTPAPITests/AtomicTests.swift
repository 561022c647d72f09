import Causality
import Coordinator
import NodeGate
import StateMachines
import Testing

@testable import NodeHTTPAPI

/// `Tests/BlackBox/atomic-http.sh` has the same with real nodes.
@Suite("Atomic writes")
struct AtomicTests {
    private static let key = ByteBuffer(string: "a")
    private static let terms = WriteTerms(owners: 3, timeout: 5_000_000_000)
    private static let actor = ActorID(node: NodeID(high: 1, low: 2), epoch: 1)
    private static let absent = ["If-None-Match": "*"]

    /// Returns a key after two writes, the last of them with this text, or a delete.
    private static func object(_ text: String?, expiry: UInt64 = 0) -> Object {
        var object = Object()
        for content in [
            .tombstone, text.map { Sibling.Content.value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone,
        ] {
            _ = object.write(
                content, expiry: expiry, timestamp: HybridTimestamp(milliseconds: 1, counter: 0),
                seeing: .everythingHere, as: actor)
        }
        return object
    }

    private static func written(_ object: Object) -> KeyResponse {
        .written(dot: object.siblings[0].dot, object: object)
    }
    private static func context(_ object: Object) -> String { ContextToken(object.context, key: key).text }
    private static func tag(_ object: Object) -> String { "\"\(context(object))\"" }

    /// Sends a request to a node that answers from a script, and returns the response and what the node was asked.
    private func ask(
        _ method: String, _ query: String = "", _ fields: [String: String] = [:], body: String = "",
        terms: WriteTerms = Self.terms, script: [KeyResponse] = []
    ) async throws -> (response: RawResponse, requests: [KeyRequest]) {
        let node = FakeNode(terms: terms)
        node.withState { $0.script = script }
        let response = try await TestServer.run(node: node) { server in
            try await server.ask(method, "/v1/kv/a?\(query)", fields, body: body)
        }
        return (response, node.withState { $0.requests })
    }

    private func request(
        _ change: AtomicOperation.Change, if condition: AtomicOperation.Condition
    ) -> KeyRequest {
        let operation = AtomicOperation(change, if: condition, siblings: .all, returning: .object)
        return .atomic(AtomicCommand(operation, on: Self.key))
    }

    @Test func `a write with a condition is one atomic operation, and has the tag of its result`() async throws {
        let (old, new) = (Self.object("0"), Self.object("1"))
        let put = try await ask("PUT", "ttl=1", ["If-Match": Self.tag(old)], body: "1", script: [Self.written(new)])
        let set = AtomicOperation.Change.set(ByteBuffer(string: "1"), contentType: "", .after(milliseconds: 1000))
        #expect(put.requests == [request(set, if: .unchanged(since: old.context))])
        #expect(put.response.status == 204 && put.response["X-Toystore-Atomic"] == "true")
        #expect(put.response["ETag"] == Self.tag(new) && put.response["X-Toystore-Context"] == Self.context(new))

        let lost = try await ask("DELETE", "atomic=true", ["If-Match": "*"], script: [.failed(.preconditionFailed)])
        #expect(lost.requests == [request(.delete, if: .present)])
        #expect(lost.response.status == 412 && lost.response["X-Toystore-Atomic"] == "true")
        #expect(try await ask("PUT", "", ["If-Match": "\"x\""]).response["X-Toystore-Atomic"] == "true")
        #expect(try await ask("PUT").response["X-Toystore-Atomic"] == nil)
    }

    /// Each has a query, the number of owners, and `X-Toystore-Atomic` or else the rejected parameter.
    private static let choices: [(String, Int, String)] = [
        ("", 3, "true"), ("w=2&pw=quorum&dw=2&r=1&sloppy=false", 3, "true"), ("atomic=false", 3, "false"),
        ("atomic=false&w=all", 3, "false"), ("w=1", 3, "true"), ("dw=1", 3, "true"), ("w=2", 5, "true"),
        ("w=3", 5, "true"), ("w=all", 3, "w"), ("pw=3", 3, "pw"), ("w=all", 2, "true"), ("w=2", 1, "w"),
        ("atomic=true&w=1", 3, "true"), ("atomic=true&w=all", 3, "w"), ("atomic=true&dw=3", 3, "dw"),
    ]

    @Test(arguments: choices)
    func `a write with a condition is atomic or is refused, unless it asks to be plain`(
        query: String, owners: Int, expected: String
    ) async throws {
        let terms = WriteTerms(owners: owners, timeout: 1)
        let (response, requests) = try await ask("PUT", query, Self.absent, terms: terms)
        #expect(try response["X-Toystore-Atomic"] ?? response.problem().parameter == expected)
        let sent = requests.map { if case .atomic = $0 { "true" } else { "false" } }
        #expect(sent == (Bool(expected) == nil ? [] : [expected]))
    }

    @Test func `a write with a condition that may leave siblings is refused`() async throws {
        let (tag, context) = (Self.tag(Self.object("0")), Self.context(Self.object("0")))
        for (name, value, seen, isAtomic) in [
            ("If-Match", tag, context, true), ("If-None-Match", "*", "none", true), ("If-Match", tag, "none", false),
            ("If-Match", "*", context, false),
        ] {
            let fields = [name: value, "X-Toystore-Context": seen]
            let (response, requests) = try await ask("PUT", "", fields)
            #expect(isAtomic ? response["X-Toystore-Atomic"] == "true" : response.text.contains("atomic=false"))
            #expect(requests.isEmpty == !isAtomic)
            #expect(try await ask("PUT", "atomic=true", fields).requests.isEmpty == !isAtomic)
        }
    }

    @Test(arguments: ["PUT", "DELETE"])
    func `a condition on a date is refused, unless a tag takes its place`(method: String) async throws {
        var fields = ["If-Unmodified-Since": "Sat, 01 Jan 2000 00:00:00 GMT"]
        let (response, requests) = try await ask(method, "", fields)
        #expect(response.status == 400 && response.text.contains("If-Match") && requests.isEmpty)
        fields["If-Match"] = "*"
        #expect(try await ask(method, "", fields, script: [.failed(.preconditionFailed)]).response.status == 412)
    }

    @Test func `a delete of a key without a value succeeds if its condition holds`() async throws {
        let (deleted, alive) = (Self.object(nil), Self.object("1"))
        let cases: [([String: String], KeyResponse, Int)] = [
            ([:], .found(alive), 204), (Self.absent, .absent, 204), (Self.absent, .found(alive), 412),
            (["If-Match": Self.tag(deleted)], .found(deleted), 204), (["If-Match": Self.tag(alive)], .absent, 412),
            (Self.absent, .failed(.timeout(required: 2, available: 1, outcome: .notApplied)), 503),
        ]
        for (fields, read, status) in cases {
            let asked = try await ask("DELETE", "atomic=true", fields, script: [.failed(.preconditionFailed), read])
            #expect(asked.response.status == status && asked.response["X-Toystore-Atomic"] == "true", "\(fields)")
            #expect(asked.requests.allSatisfy { !$0.options.sloppy })
        }
    }

    @Test func `an increment returns the sum, even if it has expired since`() async throws {
        let sum = Self.object("12", expiry: 5)
        let asked = try await ask("POST", "increment=-3&ttl=2", ["If-Match": "*"], script: [Self.written(sum)])
        #expect(asked.requests == [request(.increment(-3, ifNew: .after(milliseconds: 2000)), if: .present)])
        #expect(asked.response.status == 200 && asked.response.text == "12")
        #expect(asked.response["Content-Type"] == "text/plain" && asked.response["ETag"] == Self.tag(sum))
        #expect(try await ask("POST", "increment=7", script: [Self.written(Self.object(nil))]).response.text == "7")
        #expect(try await ask("POST", "increment=1&atomic=false").response.problem().parameter == "atomic")
        #expect(try await ask("POST", "ttl=2").response.status == 405)
        #expect(try await ask("POST", "increment=1", body: "5").response.problem().parameter == "body")
    }

    @Test func `a 503 was not applied, and an unknown outcome does not invite a repetition`() async throws {
        let cases: [(RequestFailure, Int)] = [
            (.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied), 503),
            (.timeout(required: 2, available: 1, outcome: .notApplied), 503),
            (.unavailable(required: 2, available: 1, missing: [], outcome: .unknown), 504),
            (.storage("full", outcome: .unknown), 504), (.invalid("value is not an integer or out of range"), 409),
        ]
        for (failure, status) in cases {
            let (response, requests) = try await ask("POST", "increment=1", script: [.failed(failure)])
            #expect(response.status == status && response["Retry-After"] == nil && requests.count == 1)
            #expect(try response.problem().outcome == (status == 504 ? "unknown" : "not-applied"))
        }
    }

    @Test func `in a batch, an operation waits for the one before it`() async throws {
        let node = FakeNode(terms: Self.terms)
        node.withState {
            $0.script = [Self.written(Self.object("1")), Self.written(Self.object("3"))]
        }
        let body = """
            [{"op": "put", "key": "a", "value": "MQ==", "ifNoneMatch": "*"},
             {"op": "increment", "key": "a", "increment": 2},
             {"op": "delete", "key": "a", "atomic": false},
             {"op": "increment", "key": "a"},
             {"op": "get", "key": "a"}]
            """
        let answers = try await TestServer.run(node: node) { try await $0.ask("POST", "/v1/kv:batch", body: body) }
            .json([ReadAnswer].self)
        #expect(answers.map(\.status) == [204, 200, 204, 400, 404])
        #expect(answers.map(\.atomic) == [true, true, false, nil, nil])
        #expect(answers[1].values?.map(\.text) == ["3"])
        #expect(node.withState { $0.requests[1] } == request(.increment(2), if: .always))
    }

    @Test(arguments: [true, false], [true, false])
    func `only a sloppy read hides a value that expires while the node reads it`(
        isSloppy: Bool, isBatch: Bool
    ) async throws {
        let node = FakeNode()
        node.withState { state in
            state.objects[Self.key] = Self.object("1", expiry: state.wall + 1)
            state.heldKeys = [Self.key]
        }
        let response = try await TestServer.run(node: node) { server in
            let (method, path) = isBatch ? ("POST", "/v1/kv:batch") : ("GET", "/v1/kv/a?sloppy=\(isSloppy)")
            let body = isBatch ? #"[{"op": "get", "key": "a", "sloppy": \#(isSloppy)}]"# : ""
            async let response = server.ask(method, path, body: body)
            await node.heldRequest()
            node.withState { $0.wall += 5000 }
            node.release()
            return try await response
        }
        let answer = isBatch ? try response.json([ReadAnswer].self).first : nil
        #expect(answer?.status ?? response.status == (isSloppy ? 404 : 200))
        #expect(answer?.values?.first?.secondsLeft == (isBatch && !isSloppy ? 0 : nil))
    }
}
