import StateMachines

// One byte, 1 for a get or 2 for a put, then the request. Both begin with the options (RequestOptions+Encoding) and the
// key with a length prefix; WriteRequest+Encoding has the rest of a put. Extension field: a TraceCarrier.

extension KeyRequest {
    private enum Tag: UInt8 {
        case get = 1
        case put
    }

    /// Writes the request, without allocations other than the buffer's.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .get(let request):
            buffer.writeFields(byteLimit: 1 + request.encodedByteLimit) { writer in
                writer.writeInteger(Tag.get.rawValue)
                request.encode(into: &writer)
            }
        case .put(let request):
            buffer.writeFields(byteLimit: 1 + request.encodedByteLimit) { writer in
                writer.writeInteger(Tag.put.rawValue)
                request.encode(into: &writer)
            }
        case .atomic(let command):
            buffer.writeFields(byteLimit: 1 + command.encodedByteLimit) { writer in
                writer.writeInteger(Tag.put.rawValue)
                command.encode(into: &writer)
            }
        }
    }

    /// Decodes a request that fills the buffer. Key and value are slices of it, so copy what you keep.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var trace: TraceCarrier?
        try self.init(decoding: &buffer, trace: &trace)
    }

    /// Decodes a request like ``init(decoding:)``, and sets `trace` if the request has a trace context.
    package init(decoding buffer: inout ByteBuffer, trace: inout TraceCarrier?) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            guard let tag = Tag(rawValue: try reader.decodeInteger("request")) else { throw .invalid("request") }
            let request: KeyRequest =
                switch tag {
                case .get: .get(try GetRequest(decoding: &reader))
                case .put: KeyRequest(writing: try WriteRequest(decoding: &reader))
                }
            try reader.decodeExtensions("request") { (tag, field) throws(DecodingFailure) in
                if tag == .trace { trace = try TraceCarrier(decoding: &field) }
            }
            return request
        }
    }
}

extension GetRequest {
    /// Writes options and key.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeFields(byteLimit: encodedByteLimit) { encode(into: &$0) }
    }

    func encode(into writer: inout FieldWriter) {
        options.encode(into: &writer)
        writer.writePrefixed(key)
    }

    /// An upper bound for the size of the encoded request.
    var encodedByteLimit: Int {
        RequestOptions.encodedByteLimit + ByteBuffer.prefixedByteLimit(key.readableBytes)
    }

    /// Decodes what ``encode(into:)`` wrote; the key is a slice.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try GetRequest(decoding: &reader)
        }
    }

    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        let options = try RequestOptions(decoding: &reader)
        self.init(key: try reader.decodeKey(), options: options)
    }
}
