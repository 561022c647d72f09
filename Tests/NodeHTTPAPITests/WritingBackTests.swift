import FoundationEssentials
import HTTPServing
import StateMachines
import Testing

@testable import NodeHTTPAPI

@Suite("Writing back what was read")
struct WritingBackTests {
    @Test func `a put keeps an expiry to the millisecond, however much later it comes`() async throws {
        try await TestServer.run { server in
            _ = try await server.ask("PUT", "/v1/kv/a?ttl=1h", body: "1")
            let expires = try #require(try await server.ask("GET", "/v1/kv/a")["X-Toystore-Expires"])
            server.node.withState { $0.wall += 600_500 }
            #expect(try await server.ask("PUT", "/v1/kv/a?expires=\(expires)", body: "2").status == 204)
            #expect(try await server.ask("GET", "/v1/kv/a")["X-Toystore-Expires"] == expires)
            #expect(try await server.ask("PUT", "/v1/kv/a?expires=9999-01-01T00:00:00Z", body: "3").status == 400)
            let body = #"[{"op":"put","key":"a","value":"","expires":"\#(expires)"},{"op":"get","key":"a"}]"#
            let value = try await server.ask("POST", "/v1/kv:batch", body: body).json([ReadAnswer].self).last?.values?
                .first
            #expect(value?.text == "" && value?.expires == expires && value?.secondsLeft == 3000)
        }
    }

    @Test(arguments: ["", " padded ", "two\r\nlines\u{1f}", "a/b; c=\"\\é\""])
    func `a content type can be read exactly, even if a header field cannot carry it`(type: String) async throws {
        try await TestServer.run { server in
            let operations = [["op": "put", "key": "a", "value": "", "contentType": type], ["op": "get", "key": "a"]]
            let body = ByteBuffer(bytes: try JSONEncoder().encode(operations))
            let answers = try await server.ask("POST", "/v1/kv:batch", bytes: body).json([ReadAnswer].self)
            let value = try #require(answers.last?.values?.first)
            #expect(value.storedContentType ?? value.contentType == type)
            #expect(try await server.ask("GET", "/v1/kv/a")["Content-Type"] == value.contentType)
        }
    }

    @Test func `every time is read as it is written, and nothing else is a time`() {
        var generator = SeededGenerator(seed: 1)
        let times = (0..<300).map { _ in UInt64.random(in: 0..<1 << 43, using: &generator) }
        for time in times + [0, 951_782_400_000, 253_402_300_799_999] {
            #expect(Timestamp.milliseconds(rfc3339: Timestamp(milliseconds: time).rfc3339) == time)
        }
        #expect(Timestamp.milliseconds(rfc3339: "2000-02-29T00:00:00Z") == 951_782_400_000)
        for text in [
            "", "Z", "2030-01-01", "2030-02-30T00:00:00Z", "2030-00-00T00:00:00Z", "2030-01-01T24:00:00Z",
            "2030-01-01T00:00:00.5Z", "2030-01-01T00:00:00+01:00", "1969-12-31T23:59:59Z", "0000-01-01T00:00:00Z",
            "4000000000-01-01T00:00:00Z", "2030:01:01T00:00:00Z",
        ] {
            #expect(Timestamp.milliseconds(rfc3339: text) == nil, "\(text)")
        }
    }
}
