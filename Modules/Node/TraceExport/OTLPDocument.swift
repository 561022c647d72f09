import FoundationEssentials
import StateMachines
import Tracing

/// An `ExportTraceServiceRequest` of OpenTelemetry's protocol, in its JSON encoding: IDs are hexadecimal, enumerations
/// are numbers, and 64-bit integers are strings.
struct OTLPDocument: Encodable {
    private struct ResourceSpans: Encodable {
        var resource: [String: [Attribute]]
        var scopeSpans: [ScopeSpans]
    }

    private struct ScopeSpans: Encodable {
        var scope = ["name": "toystore", "version": Release.version]
        var spans: [EncodedSpan]
    }

    private struct EncodedSpan: Encodable {
        var traceId: String
        var spanId: String
        var parentSpanId: String?
        var traceState: String?
        /// The flags of the trace; then a bit that says that the next one is known, and whether the parent is remote.
        var flags: Int
        var name: String
        var kind: Int
        var startTimeUnixNano: String
        var endTimeUnixNano: String
        var attributes: [Attribute]
        var status: [String: Int]?
    }

    private struct Attribute: Encodable {
        var key: String
        var value: [String: String]
    }

    private var resourceSpans: [ResourceSpans]

    /// Creates the document with the spans of a node.
    init(_ records: [SpanRecord], node: String, cluster: String) {
        let service = Self.encode([
            "service.name": "toystore", "service.namespace": .string(cluster), "service.instance.id": .string(node),
            "service.version": .string(Release.version),
        ])
        let spans = records.map { record in
            EncodedSpan(
                traceId: record.traceID, spanId: record.spanID, parentSpanId: record.parentID,
                traceState: record.traceState, flags: Int(record.traceFlags) | (record.hasRemoteParent ? 0x300 : 0x100),
                name: record.name,
                kind: Self.encode(record.kind), startTimeUnixNano: String(record.start),
                endTimeUnixNano: String(record.start + record.duration), attributes: Self.encode(record.attributes),
                status: record.isError ? ["code": 2] : nil)
        }
        resourceSpans = [ResourceSpans(resource: ["attributes": service], scopeSpans: [ScopeSpans(spans: spans)])]
    }

    /// Returns the JSON text.
    func json() throws -> ByteBuffer {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return ByteBuffer(bytes: try encoder.encode(self))
    }

    /// Encodes texts and integers, the only attributes that the spans of a node have.
    private static func encode(_ attributes: SpanAttributes) -> [Attribute] {
        var encoded: [Attribute] = []
        attributes.forEach { key, value in
            switch value {
            case .string(let text): encoded.append(Attribute(key: key, value: ["stringValue": text]))
            case .int64(let number): encoded.append(Attribute(key: key, value: ["intValue": String(number)]))
            default: break
            }
        }
        return encoded.sorted { $0.key < $1.key }
    }

    private static func encode(_ kind: SpanKind) -> Int {
        switch kind {
        case .internal: 1
        case .server: 2
        case .client: 3
        case .producer: 4
        case .consumer: 5
        }
    }
}
