import Causality
import StateMachines

// A tag of one byte, then its fields.
//
//     1   found     the object
//     2   absent
//     3   written   the dot: node 16 bytes, epoch varint, counter varint
//     4   written   the dot, the object
//     5   failed    RequestFailure+Encoding
//
// What an atomic operation returns has no tag. It travels as the only value of an object: with 4 if the operation has
// written, and otherwise with 1. Only the operation tells which is meant.
//
// Extension fields: those of a failure.

extension KeyResponse {
    private enum Tag: UInt8 {
        case found = 1
        case absent, written, writtenWithObject, failed
    }

    /// Writes the response, without allocations other than the buffer's.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .found(let object):
            buffer.writeFields(byteLimit: 1 + object.encodedByteLimit) { writer in
                writer.writeInteger(Tag.found.rawValue)
                object.encode(into: &writer)
            }
        case .absent:
            buffer.writeInteger(Tag.absent.rawValue)
        case .written(let dot, nil):
            buffer.writeFields(byteLimit: 1 + FieldWriter.dotByteLimit) { writer in
                writer.writeInteger(Tag.written.rawValue)
                writer.writeDot(dot)
            }
        case .written(let dot, let object?):
            buffer.writeFields(byteLimit: 1 + FieldWriter.dotByteLimit + object.encodedByteLimit) { writer in
                writer.writeInteger(Tag.writtenWithObject.rawValue)
                writer.writeDot(dot)
                object.encode(into: &writer)
            }
        case .returned(let bytes, let contentType, let dot):
            let carrier: Object = Object(
                Sibling(
                    dot: dot ?? Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1), timestamp: .zero,
                    content: .value(bytes, contentType: contentType)))
            let form: KeyResponse = dot.map { .written(dot: $0, object: carrier) } ?? .found(carrier)
            form.encode(into: &buffer)
        case .failed(let failure):
            buffer.writeInteger(Tag.failed.rawValue)
            failure.encode(into: &buffer)
        }
    }

    /// Decodes a response that fills the buffer. Values are slices of it, so copy what you keep. The response to an
    /// atomic operation also needs ``answering(_:)``.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            try KeyResponse(decoding: &reader)
        }
        guard case .failed(var failure) = self else {
            try buffer.decodeExtensions("response")
            return
        }
        try failure.decodeExtensions(from: &buffer)
        self = .failed(failure)
    }

    /// Returns what a decoded response means for an atomic operation.
    package func answering(_ operation: AtomicOperation) -> KeyResponse {
        func unpacked(_ object: Object, dot: Dot?) -> KeyResponse {
            guard case .value(let bytes, let contentType) = object.siblings.first?.content else { return self }
            return .returned(bytes, contentType: contentType, dot: dot)
        }
        return switch self {
        case .found(let object) where operation.change != .none && !operation.needsVote: unpacked(object, dot: nil)
        case .written(let dot, let object?) where operation.returned != .object || operation.isProgram:
            unpacked(object, dot: dot)
        default: self
        }
    }

    private init(decoding reader: inout FieldReader) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try reader.decodeInteger("response")) else { throw .invalid("response") }
        switch tag {
        case .found:
            self = .found(try Object(decoding: &reader))
        case .absent:
            self = .absent
        case .written:
            self = .written(dot: try reader.decodeDot(), object: nil)
        case .writtenWithObject:
            let dot = try reader.decodeDot()
            self = .written(dot: dot, object: try Object(decoding: &reader))
        case .failed:
            self = .failed(try RequestFailure(decoding: &reader))
        }
    }
}
