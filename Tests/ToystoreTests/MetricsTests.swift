import MetricsTestKit
import NodeRuntime
import Testing
import Toystore

@Suite("The metrics of an embedded node", .timeLimit(.minutes(1)))
struct MetricsTests {
    @Test func `the program's backend gets them through swift-metrics`() async throws {
        let backend = TestMetrics()
        var configuration = try ServerConfiguration.inMemory()
        configuration.metricsFactory = backend
        let node = try await ToystoreNode.start(configuration, logger: quiet)
        try await node.whenServing()
        try await node.put("hello", for: "greeting")
        let member = try await node.status().members[0]
        #expect(member.load?.puts == 1 && member.diskBytes == nil)
        await node.stop()

        let labels = [("operation", "put"), ("interface", "embedded"), ("outcome", "ok")]
        #expect(try backend.expectTimer("toystore_request_duration_seconds", labels).values.count == 1)
        #expect(try backend.expectCounter("toystore_requests_total", labels).totalValue == 1)
        #expect(backend.recorders.isEmpty)
    }
}
