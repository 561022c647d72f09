import Coordinator
import StateMachines
import Testing

@Suite("Listings")
struct ListingTests {
    private static let ann = MissingMember(id: NodeID(high: 1, low: 1), name: "ann")

    @Test("A page has keys as text or in Base64, its cursor as a string, and the missing members")
    func page() async throws {
        try await TestServer.run { server in
            let keys = [ByteBuffer(string: "a/b"), ByteBuffer(bytes: [0xff])]
            server.node.withState { $0.listResponse = .success(KeyPage(keys: keys, next: .max, missing: [Self.ann])) }
            let page = try await server.ask("GET", "/v1/keys?prefix=%ff%2b&after=7&limit=2&r=all")
            #expect(
                page.text == """
                    {"keys":[{"key":"a/b"},{"keyBase64":"/w=="}],"missing":[{"id":"\(Self.ann.id)","name":"ann"}],\
                    "next":"18446744073709551615"}
                    """)
            _ = try await server.ask("GET", "/v1/keys?prefix=&after=")
            let first = ListRequest(
                prefix: ByteBuffer(bytes: [0xff, 0x2b]), cursor: 7, limit: 2, options: RequestOptions(read: .all))
            #expect(server.node.withState { $0.listRequests } == [first, ListRequest()])
        }
    }

    @Test func `a page says that a raw plus in the prefix is not a space`() async throws {
        try await TestServer.run { server in
            for accept in ["application/json", "application/x-ndjson"] {
                let page = try await server.ask("GET", "/v1/keys?prefix=my+c", ["Accept": accept])
                #expect(page.status == 200 && page.text.contains(#""note":"the + in prefix was read as a plus sign"#))
                #expect(server.node.withState { $0.listRequests.last?.prefix } == ByteBuffer(string: "my+c"))
            }
        }
    }

    @Test(arguments: ["cfg/*", "cfg%2F%2A", "*.txt"])
    func `a page says that a prefix is not a pattern`(prefix: String) async throws {
        try await TestServer.run { server in
            let page = try await server.ask("GET", "/v1/keys?prefix=\(prefix)")
            #expect(page.status == 200 && page.text.contains("a prefix is not a pattern"))
        }
    }

    @Test("Invalid parameters are named, and so are the members without which a page would be incomplete")
    func failures() async throws {
        try await TestServer.run { server in
            for (name, value) in [("limit", "0"), ("limit", "1001"), ("after", "x"), ("prefix", "%f"), ("w", "1")] {
                let response = try await server.ask("GET", "/v1/keys?\(name)=\(value)")
                #expect(try response.status == 400 && response.problem().parameter == name)
            }
            let failure = RequestFailure.unavailable(
                required: 2, available: 1, missing: [Self.ann], outcome: .notApplied)
            server.node.withState { $0.listResponse = .failure(failure) }
            let problem = try await server.ask("GET", "/v1/keys").problem()
            #expect(problem.status == 503 && problem.missing?.map(\.name) == ["ann"])
        }
    }
}
