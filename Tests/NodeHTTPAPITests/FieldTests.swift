import HTTPServing
import NIOHTTP1
import Testing

@testable import NodeHTTPAPI

@Suite("Header fields")
struct FieldTests {
    private func challenges(_ fields: HTTPHeaders) -> [String] {
        HTTPLogin.challenges(
            for: RequestHead(HTTPHead(HTTPRequestHead(version: .http1_1, method: .GET, uri: "/", headers: fields))))
    }

    @Test func `blanks after a value are not part of it`() async throws {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/a", ["Content-Type": "text/plain \t"], body: "1")
            #expect(try await server.ask("GET", "/v1/kv/a")["Content-Type"] == "text/plain")
            let fields = ["If-Match": "* ", "X-Toystore-Context": "none ", "Content-Encoding": "identity "]
            #expect(try await server.ask("PUT", "/v1/kv/a?atomic=false", fields, body: "2").status == 204)
        }
    }

    @Test func `a challenge tells a bad token from none, and offers Basic to all but browsers`() {
        let (bearer, basic) = (#"Bearer realm="toystore""#, #"Basic realm="toystore""#)
        #expect(challenges(["User-Agent": "Wget/1.21"]) == [bearer, basic])
        #expect(challenges(["Authorization": "Bearer x"]) == [bearer + #", error="invalid_token""#, basic])
        #expect(challenges(["User-Agent": "Mozilla/5.0 (X11)"]) == [bearer])
        #expect(challenges(["Sec-Fetch-Mode": "cors"]) == [bearer])
    }
}
