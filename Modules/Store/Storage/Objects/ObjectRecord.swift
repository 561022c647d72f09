import Causality
import Hashing
import StateMachines

/// The engine's value for an object: the node's epoch for the key as a varint, then the object in its canonical form.
/// The epoch never leaves the node.
struct ObjectRecord {
    var epoch: UInt64
    var object: Object

    init(epoch: UInt64, object: Object) {
        self.epoch = epoch
        self.object = object
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { (reader) throws(DecodingFailure) in
            let epoch = try reader.decodeVarint("key epoch")
            let object = try Object(decoding: &reader)
            try reader.decodeEnd("object record")
            return ObjectRecord(epoch: epoch, object: object)
        }
    }

    /// Decodes only the context.
    static func context(decoding buffer: inout ByteBuffer) throws(DecodingFailure) -> CausalContext {
        try buffer.decodeFields { (reader) throws(DecodingFailure) in
            _ = try reader.decodeVarint("key epoch")
            return try Object.context(decoding: &reader)
        }
    }

    /// Returns the canonical form of the object as a slice of a record's value, without decoding it.
    static func encodedObject(in value: consuming ByteBuffer) -> ByteBuffer? {
        (try? value.decodeVarint("key epoch")) == nil ? nil : value
    }

    var encodedByteLimit: Int { ByteBuffer.varintByteLimit + object.encodedByteLimit }

    func encode(into writer: inout FieldWriter) {
        writer.writeVarint(epoch)
        object.encode(into: &writer)
    }

    func encoded() -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeFields(byteLimit: encodedByteLimit, encode)
        return buffer
    }
}
