import InMemoryTracing
import Testing
import Toystore
import Tracing

@Suite(.timeLimit(.minutes(2))) struct TracingTests {
    private let tracer = InMemoryTracer()

    /// Runs `body` in a span of the program. Once all spans have ended, returns the path from that span to each of its
    /// descendants, sorted. Questions for a coordinator's time are left out, because they depend on the timing.
    private func paths(_ body: () async throws -> Void) async throws -> [String] {
        let root = tracer.startSpan("program")
        try await ServiceContext.$current.withValue(root.context) { try await body() }
        root.end()
        while !tracer.activeSpans.isEmpty {
            try await Task.sleep(for: .milliseconds(5))
        }
        let spans = tracer.popFinishedSpans()
        #expect(!"\(spans.map(\.attributes))".contains("secret"))
        func path(_ span: FinishedInMemorySpan) -> [String] {
            guard let parent = spans.first(where: { $0.spanID == span.parentSpanID }) else { return [] }
            return path(parent) + [span.operationName]
        }
        return spans.map { path($0).joined(separator: " > ") }.filter { !$0.isEmpty && !$0.hasSuffix("time") }.sorted()
    }

    @Test(arguments: ["put", "delete"])
    func `a write is one trace with its coordinator and its replicas, through whichever node it comes`(name: String)
        async throws
    {
        func coordinated(by parent: String) -> [String] {
            let call = "\(parent) > replica.write"
            return [
                parent, call, call, "\(call) > replica.write", "\(call) > replica.write", "\(parent) > storage.write",
            ]
        }
        let call = "\(name) > coordinator.write"
        let other = [name, call] + coordinated(by: "\(call) > coordinator.write")
        try await withTracer(tracer) {
            try await withNodes(3) { nodes in
                // While views differ, a node stalls or a connection is new, a write has further spans, or takes another
                // way. The test's time limit ends this loop if the expected traces never appear.
                var (traces, round): ([[String]], Int) = ([], 0)
                while traces.sorted(by: { $0.count < $1.count }) != [coordinated(by: name), other, other] {
                    try Task.checkCancellation()
                    (traces, round) = ([], round + 1)
                    let key = "secret\(round)"
                    for node in nodes {
                        traces.append(
                            try await paths {
                                if name == "put" {
                                    _ = try await node.put("secret", for: key)
                                } else {
                                    _ = try await node.delete(key)
                                }
                            })
                    }
                }
            }
        }
    }

    @Test func `a client continues the trace of its task in the node, and begins none by itself`() async throws {
        try await withTracer(tracer) {
            try await withNodes(1) { nodes in
                let client = try ToystoreClient(nodes: [try #require(Endpoint(nodes[0].address))])
                try await client.put("secret", for: "secret")
                try await nodes[0].put("secret", for: "secret")
                #expect(tracer.finishedSpans.isEmpty && tracer.activeSpans.isEmpty)

                let get = try await paths { _ = try await client.get("secret") }
                #expect(get == ["get", "get > get", "get > get > storage.read"])
                let delete = try await paths { _ = try await client.delete("secret") }
                #expect(delete == ["delete", "delete > delete", "delete > delete > storage.write"])
                await client.close()
            }
        }
    }
}
