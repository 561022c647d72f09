import Coordinator
import Logging
import RequestTracing
import StateMachines
import Synchronization
import Testing
import Tracing

@testable import TraceExport

@Suite struct ExportTests {
    private let traceID = "4bf92f3577b34da6a3ce929d0e0e4736"

    private var record: SpanRecord {
        SpanRecord(
            name: "replica.write", kind: .client, traceID: traceID, spanID: "00000000000000b2",
            parentID: "00000000000000a1", start: 1_800_000_000_000_000_000, duration: 1_250_000, isError: true,
            attributes: ["toystore.peer": "n2", "server.port": 7400])
    }

    @Test func `a span continues the trace of its client, and passes the trace's state on`() throws {
        let records = Mutex<[SpanRecord]>([])
        var configuration = TracingConfiguration()
        configuration.tracer = NodeTracer { record in records.withLock { $0.append(record) } }
        let tracer = try #require(RequestTracer(configuration, node: "n1", cluster: "toys"))
        let carrier = TraceCarrier(traceParent: "00-\(traceID)-00f067aa0ba902b7-03", traceState: "vendor=1")
        let context = try #require(tracer.context(ofClient: carrier))
        let span = try #require(tracer.startSpan("put", kind: .server, in: context))
        span.end(.error("timeout"))

        let record = try #require(records.withLock { $0.first })
        #expect(record.traceID == traceID && record.parentID == "00f067aa0ba902b7" && record.isError)
        #expect(record.attributes.get("error.type") == "timeout")
        #expect(span.carrier == TraceCarrier(traceParent: "00-\(traceID)-\(record.spanID)-03", traceState: "vendor=1"))

        tracer.startSpan("storage.write", kind: .internal, in: span.context)?.end(.success("stored"))
        let json = try OTLPDocument(records.withLock { $0 }, node: "n1", cluster: "toys").json()
        let text = String(decoding: json.readableBytesView, as: UTF8.self)
        #expect(text.contains(#""flags":771,"kind":2"#) && text.contains(#""flags":259,"kind":1"#))
        #expect(text.ranges(of: #""traceState":"vendor=1""#).count == 2)
    }

    @Test func `a state that is too long loses its long entries, and then its last ones`() {
        let entries = (0..<9).map { "k\($0)=" + String(repeating: "v", count: $0 == 1 ? 126 : 97) }
        let carrier = TraceCarrier(
            traceParent: "00-\(traceID)-00f067aa0ba902b7-01", traceState: entries.joined(separator: ","))
        #expect(carrier?["tracestate"] == [0, 2, 3, 4, 5].map { entries[$0] }.joined(separator: ","))
    }

    @Test(
        arguments: [
            (
                #"{"partialSuccess":{"rejectedSpans":"2","errorMessage":"too old"}}"#,
                "it has rejected 2 of them (too old)"
            ),
            (#"{"partialSuccess":{"rejectedSpans":2}}"#, "it has rejected 2 of them"),
            (#"{"partialSuccess":{"rejectedSpans":"0","errorMessage":"a hint"}}"#, nil),
            (#"{"partialSuccess":{}}"#, nil), ("", nil),
        ] as [(String, String?)])
    func `spans that a collector rejects in a 200 are lost`(body: String, reason: String?) {
        #expect(CollectorResponse(status: 200, body: Array(body.utf8)).reasonForLoss == reason)
    }

    @Test func `spans are encoded as OTLP demands`() throws {
        let json = try OTLPDocument([record], node: "n1", cluster: "toys").json()
        #expect(
            String(decoding: json.readableBytesView, as: UTF8.self) == """
                {"resourceSpans":[{"resource":{"attributes":[\
                {"key":"service.instance.id","value":{"stringValue":"n1"}},\
                {"key":"service.name","value":{"stringValue":"toystore"}},\
                {"key":"service.namespace","value":{"stringValue":"toys"}},\
                {"key":"service.version","value":{"stringValue":"\(Release.version)"}}]},\
                "scopeSpans":[{"scope":{"name":"toystore","version":"\(Release.version)"},"spans":[{"attributes":[\
                {"key":"server.port","value":{"intValue":"7400"}},\
                {"key":"toystore.peer","value":{"stringValue":"n2"}}],\
                "endTimeUnixNano":"1800000000001250000","flags":257,"kind":3,"name":"replica.write",\
                "parentSpanId":"00000000000000a1","spanId":"00000000000000b2",\
                "startTimeUnixNano":"1800000000000000000","status":{"code":2},"traceId":"\(traceID)"}]}]}]}
                """)
    }

    @Test func `spans beyond the limit of the queue are counted and lost`() {
        let exporter = OTLPExporter(
            to: Endpoint(host: "127.0.0.1", port: 4318), node: "n1", cluster: "toys", logger: Logger(label: "test"))
        let record = record
        for _ in 0..<OTLPExporter.queueLimit + 3 {
            exporter.add(record)
        }
        let (spans, lostCount) = exporter.takeQueued()
        #expect(spans.count == OTLPExporter.queueLimit && lostCount == 3)
        #expect(exporter.takeQueued().spans.isEmpty)
    }
}
