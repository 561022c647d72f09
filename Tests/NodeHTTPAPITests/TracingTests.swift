import RequestTracing
import Synchronization
import Testing
import Tracing

@testable import TraceExport

@Suite struct TracingTests {
    private static let traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
    private static let parent = "00-\(traceID)-00f067aa0ba902b7"

    /// Runs a server with a tracer, and returns its spans.
    private func spans(_ body: @escaping @Sendable (TestServer) async throws -> Void) async throws -> [SpanRecord] {
        let records = Mutex<[SpanRecord]>([])
        var configuration = TracingConfiguration()
        configuration.tracer = NodeTracer { record in records.withLock { $0.append(record) } }
        try await TestServer.run(tracer: RequestTracer(configuration, node: "n1", cluster: "toys"), body)
        return records.withLock { $0 }
    }

    @Test func `a request with a sampled traceparent has a span without its key, and the response names the trace`()
        async throws
    {
        let spans = try await spans { server in
            let response = try await server.ask("GET", "/v1/kv/secret", ["Traceparent": "\(Self.parent)-01"])
            #expect(response.status == 404 && response["X-Toystore-Trace-Id"] == Self.traceID)
        }
        let span = try #require(spans.first)
        #expect(spans.count == 1 && span.name == "GET /v1/kv/{key}" && span.parentID == "00f067aa0ba902b7")
        #expect(
            span.attributes == [
                "http.request.method": "GET", "http.route": "/v1/kv/{key}", "http.response.status_code": 404,
                "toystore.node": "n1", "toystore.outcome": "404", "url.scheme": "http",
            ])
        #expect(!span.isError)
    }

    @Test func `other requests are served without a span`() async throws {
        let spans = try await spans { server in
            for fields in [[:], ["traceparent": "\(Self.parent)-00"], ["traceparent": "nonsense"]] {
                let response = try await server.ask("PUT", "/v1/kv/secret", fields, body: "v")
                #expect(response.status == 204 && response["X-Toystore-Trace-Id"] == nil)
            }
            _ = try await server.ask("GET", "/healthz", ["traceparent": "\(Self.parent)-01"])
        }
        #expect(spans.isEmpty)
    }
}
