import Coordinator
import InMemoryTracing
import Testing
import Tracing

@testable import RequestTracing

@Suite struct SamplingTests {
    private func makeTracer(_ sampling: TraceSampling, limit: Int = 1_000_000) -> RequestTracer? {
        var configuration = TracingConfiguration()
        configuration.sampling = sampling
        configuration.limit = limit
        configuration.tracer = InMemoryTracer()
        return RequestTracer(configuration, node: "n1", cluster: "toys")
    }

    /// Returns a context that the in-memory tracer can read, with these flags of `traceparent`.
    private func carrier(flags: String) -> TraceCarrier {
        var carrier = TraceCarrier()
        carrier[InMemoryTracer.traceIDKey] = "trace"
        carrier[InMemoryTracer.spanIDKey] = "span"
        carrier[TraceParent.fieldName] = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-\(flags)"
        return carrier
    }

    @Test func `a node does not trace if that is off, or if the program has no tracer`() {
        #expect(makeTracer(.off) == nil)
        #expect(RequestTracer(TracingConfiguration(), node: "n1", cluster: "toys") == nil)
    }

    @Test func `by default, only requests with a sampled context that the tracer can read are traced`() throws {
        let tracer = try #require(makeTracer(.requested))
        #expect(tracer.context(ofClient: carrier(flags: "01"))?.inMemorySpanContext?.traceID == "trace")
        #expect(tracer.context(ofClient: carrier(flags: "00")) == nil)
        #expect(tracer.context(ofClient: TraceCarrier()) == nil)
        #expect(tracer.context(ofClient: nil) == nil)
    }

    @Test func `requests that are not sampled do not use up the limit, and other nodes are exempt from it`() throws {
        let tracer = try #require(makeTracer(.fraction(1), limit: 1))
        #expect(tracer.context(ofClient: carrier(flags: "00")) == nil)
        #expect(tracer.context(ofClient: carrier(flags: "01")) != nil)
        let closed = try #require(makeTracer(.fraction(1), limit: 0))
        #expect(closed.context(ofClient: carrier(flags: "01")) == nil && closed.context(ofClient: nil) == nil)
        #expect(closed.context(ofPeer: carrier(flags: "01")) != nil)
    }

    @Test func `the limit holds for each second`() {
        let sampler = TraceSampler(fraction: 0, limit: 2)
        let start = ContinuousClock.now
        let admitted = [0, 10, 20, 999, 1000, 1001, 1002, 5000].map { sampler.admits(at: start + .milliseconds($0)) }
        #expect(admitted == [true, true, false, false, true, true, false, true])
    }

    @Test(arguments: [0, 0.01, 0.5, 1])
    func `the sample has its fraction of each of two alternating requests`(fraction: Double) {
        let sampler = TraceSampler(fraction: fraction, limit: 1)
        var counts = [0.0, 0.0]
        for index in 0..<20_000 where sampler.drawsNext() {
            counts[index % 2] += 1
        }
        #expect(counts.allSatisfy { abs($0 - fraction * 10_000) <= 5 }, "\(counts)")
    }
}
