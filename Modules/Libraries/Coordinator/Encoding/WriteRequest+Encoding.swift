import StateMachines

// A plain write is as in PutRequest+Encoding. An atomic operation begins like one, with the options and the key. Then
// come the byte 0x80, and AtomicOperation+Encoding.

extension WriteRequest {
    fileprivate static let atomicMark: UInt8 = 1 << 7

    var encodedByteLimit: Int {
        switch self {
        case .plain(let request): request.encodedByteLimit
        case .atomic(let command): command.encodedByteLimit
        }
    }

    func encode(into writer: inout FieldWriter) {
        switch self {
        case .plain(let request): request.encode(into: &writer)
        case .atomic(let command): command.encode(into: &writer)
        }
    }

    init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        let options: RequestOptions = try RequestOptions(decoding: &reader)
        let key: ByteBuffer = try reader.decodeKey()
        let given: UInt8 = try reader.decodeInteger("put")
        guard given == Self.atomicMark else {
            self = .plain(try PutRequest(key: key, options: options, given: given, decoding: &reader))
            return
        }
        let command: AtomicCommand = AtomicCommand(
            try AtomicOperation(decoding: &reader), on: key, timeout: options.timeout)
        guard options == command.options else { throw .invalid("options of an atomic operation") }
        self = .atomic(command)
    }
}

extension AtomicCommand {
    var encodedByteLimit: Int {
        RequestOptions.encodedByteLimit + ByteBuffer.prefixedByteLimit(key.readableBytes) + 1
            + operation.encodedByteLimit
    }

    func encode(into writer: inout FieldWriter) {
        options.encode(into: &writer)
        writer.writePrefixed(key)
        writer.writeInteger(WriteRequest.atomicMark)
        operation.encode(into: &writer)
    }
}
