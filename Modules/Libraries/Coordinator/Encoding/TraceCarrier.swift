import StateMachines

/// The trace context of a request, as the named fields that a tracer would put into HTTP headers: usually `traceparent`
/// and `tracestate` of W3C Trace Context. The wire format does not interpret them, so it works with every tracer.
///
/// It is an extension field of a client's request or of a request to a replica: a varint with the number of fields, and
/// then the name and the value of each, with length prefixes. A request that is not traced does not have it.
package struct TraceCarrier: Hashable, Sendable {
    /// The maximum number of fields.
    package static let fieldLimit = 8
    /// The maximum length of a name or a value in bytes. W3C Trace Context asks for this much of `tracestate`.
    package static let textByteLimit = 512

    private struct Field: Hashable {
        var name: String
        var value: String
    }

    private var fields: [Field] = []

    /// Creates a carrier without fields.
    package init() {}

    /// Whether the carrier has no fields.
    package var isEmpty: Bool { fields.isEmpty }

    /// The value of a field. A field that would exceed a limit is left out, because tracing must not fail a request.
    package subscript(name: String) -> String? {
        get { fields.first { $0.name == name }?.value }
        set {
            fields.removeAll { $0.name == name }
            guard let newValue, fields.count < Self.fieldLimit,
                max(name.utf8.count, newValue.utf8.count) <= Self.textByteLimit
            else { return }
            fields.append(Field(name: name, value: newValue))
        }
    }

    /// Appends the extension field to an encoded request. The receiver must be one that reads extension fields.
    package func encodeField(into buffer: inout ByteBuffer) {
        buffer.writeFields(byteLimit: fieldByteLimit) { encodeField(into: &$0) }
    }

    /// An upper bound for the size of the extension field.
    var fieldByteLimit: Int {
        fields.reduce(ExtensionTag.overhead + ByteBuffer.varintByteLimit) {
            $0 + ByteBuffer.prefixedByteLimit($1.name.utf8.count) + ByteBuffer.prefixedByteLimit($1.value.utf8.count)
        }
    }

    func encodeField(into writer: inout FieldWriter) {
        writer.writeExtension(.trace) { writer in
            writer.writeVarint(UInt64(fields.count))
            for field in fields {
                writer.writePrefixed(field.name)
                writer.writePrefixed(field.value)
            }
        }
    }

    /// Decodes the content of the extension field.
    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        for _ in 0..<(try reader.decodeCount(limit: Self.fieldLimit, "trace context")) {
            let name = try reader.decodePrefixedString(limit: Self.textByteLimit, "trace context")
            guard self[name] == nil else { throw .invalid("trace context") }
            self[name] = try reader.decodePrefixedString(limit: Self.textByteLimit, "trace context")
        }
    }
}
